/*
 * The free blocks that a member holds for objects. They are separate from the blocks for items, which are reserved for accepted writes.
 *
 * The first request asks for no more than is needed. Later ones grow with the amount used, and an idle pool returns everything.
 */
import { type Extent, ExtentSet } from "@holdfast/alloc-extent";
import { BLOCK_BYTES, type Clock, type Logger, Mutex } from "@holdfast/environment";
import { IdleTimer, PIECE_BYTES } from "@holdfast/object-store/internal";
import { NoSpaceError } from "@holdfast/volume";
import type { DoubtfulBlocks } from "../space/doubtful-blocks.ts";
import { giveBack } from "../space/give-back.ts";
import type { ServerLink } from "../link/server-link.ts";
import type { ObjectClient } from "./object-client.ts";

const IDLE_MS = 500;

/** A pooled run of 1 MiB is used before the server is asked for a longer one. */
const USEFUL_BLOCKS = 256;

/** With more runs than this, the pool consists of leftovers and is returned. */
const RUNS_MAX = 64;

/** After this many grants that are too short for one piece, the volume counts as full. */
const SHORT_GRANTS_MAX = 16;

/** Options of {@link BlockPool}. */
export interface BlockPoolOptions {
  readonly client: ObjectClient;
  readonly link: Pick<ServerLink, "operation" | "withRoom" | "mayGrow">;
  readonly clock: Clock;
  readonly log: Logger;
  readonly doubtful: DoubtfulBlocks;
  readonly grantBlocksMax: () => number;
  /** Aborts when the member leaves. */
  readonly ended: AbortSignal;
}

/** Blocks for the object writers of one member. */
export class BlockPool {
  readonly #options: BlockPoolOptions;
  readonly #asking: Mutex = new Mutex();
  readonly #idle: IdleTimer;
  #free: ExtentSet = new ExtentSet();
  #returning: Promise<void> = Promise.resolve();
  /** Blocks that writers have asked for since the pool was last returned. */
  #wantedBlocks = 0;

  constructor(options: BlockPoolOptions) {
    this.#options = options;
    this.#idle = new IdleTimer(options.clock, IDLE_MS, () => void this.release());
  }

  /** A run of `blocks`, or a shorter one that holds at least one piece. @throws {@link NoSpaceError} */
  async take(blocks: number): Promise<Extent> {
    this.#wantedBlocks += blocks;
    return this.#cut(blocks, USEFUL_BLOCKS) ?? (await this.#asking.run(() => this.#ask(blocks)));
  }

  /** Takes back blocks to which no write is in flight. Those where a failed write may still land go into quarantine. */
  put(run: Extent): void {
    if (run.lengthBlocks === 0) return;
    const { doubtful, quiet } = this.#options.doubtful.split(run);
    for (const part of quiet) this.#free.add(part);
    this.#return(doubtful, true);
    this.#idle.use();
    if (this.#free.blockCount > 2 * this.#options.grantBlocksMax()) void this.release();
  }

  /** Returns all blocks to the server. Never rejects. */
  release(): Promise<void> {
    this.#return([...this.#free.extents()], false);
    this.#free = new ExtentSet();
    this.#wantedBlocks = 0;
    return this.#returning;
  }

  stop(): void {
    this.#idle.stop();
  }

  async #ask(blocks: number): Promise<Extent> {
    const { grantBlocksMax, ended } = this.#options;
    const leastBlocks = PIECE_BYTES / BLOCK_BYTES;
    let run = this.#cut(blocks, USEFUL_BLOCKS);
    if (this.#free.extentCount > RUNS_MAX) void this.release();
    for (let grants = 0; run === undefined; grants += 1) {
      if (grants === SHORT_GRANTS_MAX) throw new NoSpaceError(blocks, "an object");
      if (ended.aborted) throw ended.reason;
      try {
        const granted = await this.#grant({
          leastBlocks: Math.min(blocks, leastBlocks),
          blocks: Math.max(blocks, Math.min(grantBlocksMax(), this.#wantedBlocks)),
        });
        this.#free.add(granted);
        run = this.#cut(blocks, leastBlocks);
      } catch (error) {
        if (!(error instanceof NoSpaceError)) throw error;
        run = this.#cut(blocks, leastBlocks);
        if (run === undefined) throw new NoSpaceError(blocks, "an object", error.code);
      }
    }
    return run;
  }

  /** Requests blocks. The volume first grows as far as it can, and only then are cached objects evicted. */
  async #grant(wish: Readonly<Record<"blocks" | "leastBlocks", number>>): Promise<Extent> {
    const { client, link } = this.#options;
    const take = (): Promise<Extent> => client.takeBlocks({ ...wish, mayGrow: true });
    try {
      if (link.mayGrow) return await link.withRoom(wish.blocks * BLOCK_BYTES, take);
    } catch (error) {
      if (!(error instanceof NoSpaceError)) throw error;
    }
    return await client.takeBlocks(wish);
  }

  #cut(blocks: number, leastBlocks: number): Extent | undefined {
    this.#idle.use();
    const found = this.#free.bestFit(blocks);
    if (found === undefined || found.lengthBlocks < Math.min(blocks, leastBlocks)) return undefined;
    const run = { start: found.start, lengthBlocks: Math.min(blocks, found.lengthBlocks) };
    this.#free.remove(run);
    return run;
  }

  #return(extents: readonly Extent[], mayBeWritten: boolean): void {
    if (extents.length === 0) return;
    const { link, log } = this.#options;
    this.#returning = this.#returning
      .then(() => giveBack(link, { extents, mayBeWritten }))
      .catch((error: unknown) => {
        // The membership has ended. That is reported elsewhere, and the server takes the blocks anyway.
        log.debug({ event: "extents.not-returned", err: error }, "extents could not be given back");
      });
  }
}
