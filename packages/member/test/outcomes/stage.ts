/* A process that goes on through one member after another, beside two other members, and that can be stopped at any step. */
import { BTree } from "@holdfast/btree";
import {
  type BlockDevice,
  blockOffset,
  deviceWith,
  MIB,
  sleep,
  type Transport,
} from "@holdfast/environment/internal";
import { SLOT_RANGE } from "@holdfast/item-store/internal";
import { readNewestRecord } from "@holdfast/quorum";
import {
  completeTiming,
  EvictedError,
  layoutFor,
  MemberRecords,
  NodeStore,
  quorumRegionOf,
  readSuper,
  VOLUME_FORMAT_HASH,
  VolumeState,
} from "@holdfast/volume/internal";
import { type Dataset, EndedMembers, Receipts } from "../../src/index.ts";
import { EventLoop } from "../world/event-loop.ts";
import { MemberWorld, type TestMember, type TestOptions } from "../world/member-world.ts";

/** Every silent member is evicted, also one that holds no lock. */
const TIMING = completeTiming({ courtesyMs: 0 });

/** Only a replay reads so much at once. */
const REPLAY_READ_BYTES = 65_536;

/** Long enough for the process to join again meanwhile. */
const REPLAY_READ_MS = 300;

/** A member with its main dataset. */
export interface Actor extends TestMember {
  readonly items: Dataset;
}

/** The three processes of one volume. */
export class Stage {
  readonly world: MemberWorld;
  readonly receipts: Receipts = new Receipts();
  /** The members that are not stopped. The first one serves, unless the subject does. */
  readonly others: Actor[] = [];
  /** Called before and after each request of any process to the device. */
  onStep: () => void = () => {};
  /** Called when a write of any process has reached the device. */
  onWritten: () => void = () => {};
  /** Called when a server begins to read a journal. */
  onReplay: () => void = () => {};
  readonly #options: TestOptions;
  readonly #loop: EventLoop = new EventLoop();
  readonly #ended: EndedMembers = new EndedMembers();
  #subject: Promise<Actor> | undefined;
  #stopped: PromiseWithResolvers<void> | undefined;

  private constructor(world: MemberWorld, options: TestOptions) {
    this.world = world;
    this.#options = options;
  }

  /** @param options - For all members. */
  static async open(subject: "serves" | "follows", options: TestOptions = {}): Promise<Stage> {
    const stage = new Stage(await MemberWorld.format({ sizeBytes: 32 * MIB }), options);
    const { world, others } = stage;
    if (subject === "serves") await world.finish(stage.subject());
    while (others.length < 2) others.push(await world.finish(stage.#join({ device: stage.#device() })));
    await world.finish(stage.subject());
    return stage;
  }

  /** The present member of the process that is stopped. */
  subject(): Promise<Actor> {
    return (this.#subject ??= this.#join({
      device: this.#device(() => this.#stopped?.promise),
      loop: this.#loop,
      network: this.#network(),
      receipts: this.receipts,
      endedMembers: this.#ended,
      onLost: () => void (this.#subject = undefined),
    }));
  }

  /** Makes a write of that process, and again if it is told that nothing was written. */
  async write<R>(work: (items: Dataset) => Promise<R>): Promise<R> {
    for (;;) {
      const { items, member } = await this.subject();
      member.ending.addEventListener("abort", () => queueMicrotask(() => void this.subject()));
      try {
        return await work(items);
      } catch (error) {
        if (!(error instanceof EvictedError)) throw error;
      }
    }
  }

  /** As SIGSTOP: no code of the process runs, and a write that it has begun lands only afterwards. It loses what its server sends. */
  stop(): void {
    this.#loop.block();
    this.#stopped = Promise.withResolvers();
  }

  /** As SIGCONT. */
  resume(): Promise<void> {
    this.#stopped?.resolve();
    this.#stopped = undefined;
    return this.#loop.unblock();
  }

  /** Moves time until a server has removed this member. */
  async removal(rid: bigint): Promise<void> {
    await this.world.until(() => this.isRemoved(rid));
  }

  isRemoved(rid: bigint): boolean {
    return this.others.some(({ host }) =>
      host.lines.some(({ facts }) => facts.event === "member.evicted" && "rid" in facts && facts.rid === rid),
    );
  }

  /** The members whose receipts the newest record has. */
  async keptReceipts(): Promise<readonly bigint[]> {
    const { device, clock } = this.world;
    const { superBlock } = await readSuper(device, VOLUME_FORMAT_HASH);
    const region = quorumRegionOf(
      superBlock,
      layoutFor(blockOffset(superBlock.blockCount), superBlock.termsMax),
    );
    const record = await readNewestRecord(region, { device, clock }, 0n);
    if (record === undefined) throw new Error("the volume has no record");
    const tree = new BTree(
      VolumeState.decode(record.payload).membersRoot,
      new NodeStore(device, region.fsid),
    );
    return [...(await new MemberRecords(tree).receipts()).keys()];
  }

  /** The members that have slots. */
  async slotOwners(): Promise<readonly bigint[]> {
    const rids = new Set<bigint>();
    for await (const page of (await this.subject()).member.store.scan(SLOT_RANGE))
      for (const { key } of page) rids.add(new DataView(key.buffer, key.byteOffset).getBigUint64(11));
    return [...rids];
  }

  async #join(options: TestOptions): Promise<Actor> {
    const { host, opening, losses } = this.world.begin({ timing: TIMING, ...this.#options, ...options });
    const member = await opening;
    return { member, host, losses, items: await member.dataset() };
  }

  /** The reset of a connection discards the bytes that were not read. */
  #network(): Transport {
    const { network } = this.world;
    return {
      listen: (address, accept) => network.listen(address, accept),
      dial: async (address) => {
        const stream = await network.dial(address);
        return {
          peer: stream.peer,
          queuedBytes: 0,
          start: (handlers) =>
            stream.start({
              data: (bytes) => (this.#stopped === undefined ? handlers.data(bytes) : stream.destroy()),
              closed: (error) => handlers.closed(error),
              drained: () => handlers.drained(),
            }),
          write: (bytes) => stream.write(bytes),
          close: () => stream.close(),
          destroy: () => stream.destroy(),
        };
      },
    };
  }

  #device(hold: () => Promise<void> | undefined = () => undefined): BlockDevice {
    const { device, clock } = this.world;
    const stepping = async (request: () => Promise<void>, ms: number): Promise<void> => {
      this.onStep();
      await sleep(clock, ms);
      await hold();
      await request();
      this.onStep();
    };
    return deviceWith(device, {
      write: (offset, bytes, options) =>
        stepping(() => device.write(offset, bytes, options).then(() => this.onWritten()), 1),
      read: (offset, into) => {
        if (into.length < REPLAY_READ_BYTES) return stepping(() => device.read(offset, into), 0);
        this.onReplay();
        return stepping(() => device.read(offset, into), REPLAY_READ_MS);
      },
    });
  }
}
