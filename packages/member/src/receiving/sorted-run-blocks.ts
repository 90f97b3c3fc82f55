/*
 * The blocks of one run that is being written. They are requested as space for new data, so a receive uses up neither the volume's
 * reserves nor the blocks that its member has reserved for accepted writes.
 */
import type { Extent } from "@holdfast/alloc-extent";
import {
  Command,
  EXTENTS_PER_MESSAGE,
  ExtentMessage,
  NoSpaceError,
  TakeExtentRequest,
} from "@holdfast/volume/internal";
import { BLOCK_BYTES } from "@holdfast/environment";
import type { DoubtfulBlocks } from "../space/doubtful-blocks.ts";
import { giveBack } from "../space/give-back.ts";
import type { ServerLink } from "../link/server-link.ts";

/** After this many grants in a row that cannot hold the next item, the volume counts as full. */
const SHORT_GRANTS_MAX = 16;

/** Options of {@link SortedRunBlocks}. */
export interface SortedRunBlocksOptions {
  readonly link: Pick<ServerLink, "operation" | "withRoom">;
  readonly doubtful: DoubtfulBlocks;
  readonly segmentBlocks: number;
  /** Grants double up to this length. */
  readonly grantBlocksMax: number;
}

/** Extents for the segments of a run. Calls of {@link take} must not overlap. */
export class SortedRunBlocks {
  readonly #options: SortedRunBlocksOptions;
  readonly #unused: Extent[] = [];
  #grant: Extent = { start: 0n, lengthBlocks: 0 };
  #nextGrantBlocks: number;

  constructor(options: SortedRunBlocksOptions) {
    this.#options = options;
    this.#nextGrantBlocks = options.segmentBlocks;
  }

  /** The extent for a full segment, or a shorter one of at least `leastBlocks`. @throws {@link NoSpaceError} */
  take(leastBlocks: number): Promise<Extent> {
    const { link, segmentBlocks } = this.#options;
    return link.withRoom(Math.max(leastBlocks, segmentBlocks) * BLOCK_BYTES, () => this.#take(leastBlocks));
  }

  async #take(leastBlocks: number): Promise<Extent> {
    if (this.#unused.length >= EXTENTS_PER_MESSAGE) await this.#returnUnused();
    for (let grants = 0; this.#grant.lengthBlocks < leastBlocks; grants += 1) {
      if (grants === SHORT_GRANTS_MAX) throw new NoSpaceError(leastBlocks, "an item, in one run");
      this.put(this.#cut(Infinity));
      this.#grant = await this.#ask(Math.max(leastBlocks, this.#nextGrantBlocks));
    }
    return this.#cut(Math.max(leastBlocks, this.#options.segmentBlocks));
  }

  /** Takes back blocks to which no write is in flight. */
  put(extent: Extent | undefined): void {
    if (extent !== undefined && extent.lengthBlocks > 0) this.#unused.push(extent);
  }

  /** Returns all blocks to the server. */
  async release(): Promise<void> {
    this.put(this.#cut(Infinity));
    await this.#returnUnused();
  }

  async #ask(blocks: number): Promise<Extent> {
    const { link, grantBlocksMax } = this.#options;
    if (2 * this.#nextGrantBlocks <= grantBlocksMax) this.#nextGrantBlocks *= 2;
    const reply = await link.operation(Command.takeExtent, (operation) =>
      TakeExtentRequest.encode({ ...operation, blocks, leastBlocks: 0, isOptional: false, isWhole: false }),
    );
    return ExtentMessage.decode(reply);
  }

  #cut(blocksMax: number): Extent {
    const { start, lengthBlocks } = this.#grant;
    const blocks = Math.min(blocksMax, lengthBlocks);
    this.#grant = { start: start + BigInt(blocks), lengthBlocks: lengthBlocks - blocks };
    return { start, lengthBlocks: blocks };
  }

  async #returnUnused(): Promise<void> {
    const { link, doubtful } = this.#options;
    const parts = this.#unused.splice(0).map((extent) => doubtful.split(extent));
    await giveBack(link, { extents: parts.flatMap((part) => part.doubtful), mayBeWritten: true });
    await giveBack(link, { extents: parts.flatMap((part) => part.quiet), mayBeWritten: false });
  }
}
