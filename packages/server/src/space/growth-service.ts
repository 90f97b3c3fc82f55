/*
 * Grows the volume (docs/internals/protocols/members.md).
 *
 * One commit frees the new blocks and records the new size, so a crash leaves either size. A request names the size and not the gain, so it
 * may be repeated.
 */
import { blockOffset, hexId, Mutex } from "@holdfast/environment/internal";
import {
  Command,
  grownLayout,
  GrowRefusedError,
  GrowReply,
  Growth,
  GROWTH_BLOCKS_MIN,
  Refusal,
  sealSuperAt,
  truncationOf,
} from "@holdfast/volume/internal";
import type { Handler, Service, ServiceContext } from "../service.ts";
import type { Enlarge } from "./enlarge.ts";

/**
 * How long the server waits for a member's answer about a growth of the volume. A silent member does not block the
 * growth: it measures its device again when it first meets a block beyond the old end.
 */
const PATIENCE_MS = 2000;

/** The growth of a volume at one server. */
export class GrowthService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map<number, Handler>([
    [Command.grow, (_rid, body) => this.#answer(Growth.decode(body))],
  ]);
  /** A process may ask for a growth without being a member, because a full volume may have no room for its journal. */
  readonly openCommands: ReadonlySet<number> = new Set([Command.grow]);
  readonly #context: ServiceContext;
  readonly #mutex: Mutex = new Mutex();
  /**
   * Serializes the growths that the server itself starts. Using `#mutex` would deadlock: such a growth may wait for the
   * lock on the volume's file, whose holder may be waiting for `#mutex` to commit its own growth.
   */
  readonly #ownMutex: Mutex = new Mutex();
  #hasWarned = false;

  constructor(context: ServiceContext) {
    this.#context = context;
    const { committer, compactor, enlarge } = context;
    if (enlarge === undefined) return;
    const growBeyond = (isEarly: boolean) => (dataBlocks: number) =>
      this.#ownMutex.run(() => this.#growBeyond(enlarge, dataBlocks, isEarly));
    committer.growForScans = growBeyond(false);
    compactor.growth.enlarge = growBeyond(true);
  }

  /** Tells a member that enters about the volume's growth, which it may have missed under an earlier server. */
  memberEntered(rid: bigint): void {
    const { addedBlocks } = this.#context.committer.committed;
    if (addedBlocks > 0n) void this.#ask(rid, Command.grown, { addedBlocks });
  }

  #answer(wanted: Growth): Promise<Uint8Array> {
    return this.#mutex.run(async () => GrowReply.encode(await this.#grow(wanted)));
  }

  /**
   * Grows the volume, either ahead of need for new data, or so that a running scan keeps its blocks (W28). Resolves
   * with true if the data area has more than `dataBlocks` now, whoever has grown it.
   */
  async #growBeyond(enlarge: Enlarge, dataBlocks: number, isEarly: boolean): Promise<boolean> {
    const { committer, geometry, log } = this.#context;
    const hasGrown = (): boolean => geometry.layout.dataCount > dataBlocks;
    if (hasGrown() || committer.isStopped) return hasGrown();
    try {
      await enlarge({
        fromBytes: Number(blockOffset(geometry.layout.blockCount)),
        isEarly,
        commit: (blockCount) => this.#growTo(blockCount),
        isOver: () => committer.isStopped,
      });
      this.#hasWarned = false;
    } catch (error) {
      // A failed growth is only logged, because no write fails for it: the write reuses blocks that a scan still reads,
      // or waits for space to be freed. If the volume cannot grow at all, the writing members warn of that.
      if (isEarly) log.debug({ event: "volume.stays", err: error }, "the volume does not grow early");
      if (isEarly || hasGrown() || committer.isStopped || this.#hasWarned) return hasGrown();
      this.#hasWarned = true;
      log.warn({ event: "scan.unprotected", err: error }, "writes may take the space of running scans");
    }
    return hasGrown();
  }

  async #growTo(blockCount: bigint): Promise<void> {
    const addedBlocks = blockCount - this.#context.superBlock.blockCount;
    const { shortMember } = await this.#mutex.run(() => this.#grow({ addedBlocks }));
    if (shortMember !== undefined)
      throw new GrowRefusedError(`member ${shortMember} does not see the new size of the device`);
  }

  async #grow(wanted: Growth): Promise<GrowReply> {
    const { committer } = this.#context;
    const { addedBlocks } = await committer.readCommitted(async ({ state }) => state);
    if (wanted.addedBlocks > addedBlocks) {
      if (wanted.addedBlocks - addedBlocks < GROWTH_BLOCKS_MIN)
        throw new RangeError(`a volume grows by at least ${GROWTH_BLOCKS_MIN} blocks`);
      const shortMember = await this.#findShortMember(wanted);
      if (shortMember !== undefined) return { addedBlocks, shortMember };
      await this.#commit(wanted);
    }
    // The super block is copied to the volume's last block even if nothing was added now: the server that committed the
    // growth may have died before it wrote that copy.
    if (committer.committed.addedBlocks > 0n) await this.#writeSignpost();
    return { addedBlocks: committer.committed.addedBlocks };
  }

  /** Names a member whose device is too short for the growth. Each host of a shared disk learns the new size separately (A2). */
  async #findShortMember(wanted: Growth): Promise<string | undefined> {
    const { device, geometry, committer } = this.#context;
    const isShortHere =
      (await truncationOf(device, grownLayout(geometry.layout, wanted.addedBlocks))) !== undefined;
    const [short] = isShortHere
      ? [await committer.read(async ({ server }) => server)]
      : await this.#askAll(Command.measureDevice, wanted);
    if (short === undefined) return undefined;
    return (await committer.read(({ members }) => members.get(short)))?.name || hexId(short);
  }

  async #commit(wanted: Growth): Promise<void> {
    const { committer, compactor, geometry, log } = this.#context;
    const former = geometry.layout;
    const grown = grownLayout(former, wanted.addedBlocks);
    await committer.mutate((trees) => trees.grow({ former, grown }));
    geometry.follow(wanted.addedBlocks);
    log.info(
      { event: "volume.grown", from: Number(former.blockCount), to: Number(grown.blockCount) },
      "the volume has more blocks",
    );
    await committer.mutate(async (trees) => {
      await trees.refillSpares();
      await trees.lengthenSpares();
    });
    compactor.freed();
    await this.#askAll(Command.grown, wanted);
  }

  /**
   * Copies the super block to the last block. This follows the commit, which reserves that block permanently, so a late write is
   * harmless (A3).
   */
  async #writeSignpost(): Promise<void> {
    const { device, geometry, superBlock } = this.#context;
    const last = geometry.layout.blockCount - 1n;
    await device.write(blockOffset(last), sealSuperAt(superBlock, last), { isDurable: true });
  }

  /** Asks all present members, and returns those that report their device as too short. */
  async #askAll(command: number, growth: Growth): Promise<readonly bigint[]> {
    const { committer, roster } = this.#context;
    const recorded = await committer.read(({ members }) => members.list());
    const present = [...recorded.keys()].filter((rid) => roster.isPresent(rid));
    const refusals = await Promise.all(present.map((rid) => this.#ask(rid, command, growth)));
    return present.filter((_rid, index) => refusals[index] === Refusal.deviceTooShort);
  }

  #ask(rid: bigint, command: number, growth: Growth): Promise<number | undefined> {
    const { clock, sessions } = this.#context;
    return new Promise((resolve) => {
      const cancel = clock.at(clock.now() + PATIENCE_MS, () => resolve(undefined));
      sessions.call(rid, command, Growth.encode(growth), (refusal) => {
        cancel();
        resolve(refusal);
      });
    });
  }
}
