/*
 * Members that rest: processes of one host with sockets beside their volume, and a count of what they do.
 */
import {
  type BlockDevice,
  blockOffset,
  type Cancel,
  deviceWith,
  type MemberSockets,
  MIB,
  TransportError,
} from "@holdfast/environment/internal";
import {
  layoutFor,
  livingVoters,
  quorumRegionOf,
  readSuper,
  VOLUME_FORMAT_HASH,
} from "@holdfast/volume/internal";
import { linesOf } from "./hosts.ts";
import { MemberWorld, type TestMember, type TestOptions } from "./member-world.ts";

/** All members rest this long after the last event. */
export const CALM_MS = 10_000;

const socketOf = (rid: bigint): string => `socket:${rid}`;

/** A volume in a folder. */
export class RestingWorld {
  readonly world: MemberWorld;
  readonly members: TestMember[] = [];
  /** The members whose socket is in the folder. */
  readonly folder: Set<bigint> = new Set();
  readonly #counts = { writes: 0, reads: 0, timers: 0 };
  /** The writes of all processes, as the times of a file show them. */
  #writesTotal = 0;

  private constructor(world: MemberWorld) {
    this.world = world;
  }

  /** So many members, at rest. The first one serves. */
  static async of(
    count: number,
    options: (index: number) => TestOptions = () => ({}),
  ): Promise<RestingWorld> {
    const place = new RestingWorld(await MemberWorld.format({ sizeBytes: 16 * MIB }));
    while (place.members.length < count) await place.open(options(place.members.length));
    await place.world.clock.advance(CALM_MS);
    return place;
  }

  /** The same, and the members can tell whether the volume is written. */
  static async sleeping(
    count: number,
    options: (index: number) => TestOptions = () => ({}),
  ): Promise<RestingWorld> {
    const place = new RestingWorld(await MemberWorld.format({ sizeBytes: 32 * MIB }));
    while (place.members.length < count) {
      const given = options(place.members.length);
      await place.open({ watchWrites: (onLook) => place.#watchWrites(onLook, given.loop), ...given });
    }
    await place.world.clock.advance(CALM_MS);
    return place;
  }

  get electionsCount(): number {
    return linesOf(this.members, "election.won").length;
  }

  async open(options: TestOptions = {}): Promise<TestMember> {
    const { world, folder } = this;
    const device = deviceWith(world.device, {
      read: (offset, into) => this.#count("reads", world.device.read(offset, into)),
      write: (offset, bytes, how) => this.#count("writes", this.#write(offset, bytes, how)),
    });
    const sockets: MemberSockets = {
      listen: async (rid, accept) => {
        const listener = await host.transport.listen(socketOf(rid), accept);
        folder.add(rid);
        const close = (): Promise<void> => {
          folder.delete(rid);
          return listener.close();
        };
        return { close, leaveBehind: () => {} };
      },
      addressOf: (rid) => Promise.resolve(folder.has(rid) ? socketOf(rid) : undefined),
      tidy: () => Promise.resolve(),
    };
    const { host, opening, losses } = world.begin({ rests: true, device, sockets, ...options });
    const at = host.clock.at.bind(host.clock);
    host.clock.at = (deadlineMs, action) => at(deadlineMs, () => this.#count("timers", action()));
    const member = { member: await world.finish(opening), host, losses };
    this.members.push(member);
    return member;
  }

  /** What all members do together in that time. */
  async doneIn(ms: number): Promise<Readonly<Record<"writes" | "reads" | "timers", number>>> {
    Object.assign(this.#counts, { writes: 0, reads: 0, timers: 0 });
    await this.world.clock.advance(ms);
    return { ...this.#counts };
  }

  async knockAtAll(): Promise<void> {
    const { network } = this.world;
    await Promise.allSettled(
      [...this.folder].map(async (rid) => (await network.dial(socketOf(rid))).destroy()),
    );
  }

  /** The voters that a process finds which only reads the volume and sees the folder. */
  async livingRids(): Promise<ReadonlySet<bigint>> {
    const { device, clock } = this.world;
    const { superBlock } = await readSuper(device, VOLUME_FORMAT_HASH);
    const region = quorumRegionOf(
      superBlock,
      layoutFor(blockOffset(superBlock.blockCount), superBlock.termsMax),
    );
    const wakeVoters = (): Promise<void> => this.knockAtAll();
    const voters = await this.world.finish(livingVoters(region, { device, clock, wakeVoters }));
    return new Set(voters.map(({ rid }) => rid));
  }

  /** A process that shares the device alone: it reaches no other process. */
  beginStranger(): ReturnType<MemberWorld["begin"]> {
    const { network } = this.world;
    return this.world.begin({
      listenAddress: "stranger",
      device: deviceWith(this.world.device, { write: (...request) => this.#write(...request) }),
      network: {
        listen: (address, accept) => network.listen(address, accept),
        dial: (address) =>
          address === "stranger"
            ? network.dial(address)
            : Promise.reject(new TransportError("ERR_HOLDFAST_DIAL", "no route", address)),
      },
    });
  }

  #write(...request: Parameters<BlockDevice["write"]>): Promise<void> {
    this.#writesTotal += 1;
    return this.world.device.write(...request);
  }

  #watchWrites(onLook: (isWritten: boolean) => void, loop: TestOptions["loop"]): Cancel {
    const { clock } = this.world;
    let seenTotal = this.#writesTotal;
    const lookLater = (): Cancel =>
      clock.at(clock.now() + 1000, () => {
        cancel = lookLater();
        if (loop?.isBlocked === true) return;
        const isWritten = seenTotal !== this.#writesTotal;
        seenTotal = this.#writesTotal;
        onLook(isWritten);
      });
    let cancel = lookLater();
    return () => cancel();
  }

  #count<T>(kind: "writes" | "reads" | "timers", result: T): T {
    this.#counts[kind] += 1;
    return result;
  }
}
