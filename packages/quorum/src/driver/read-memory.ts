/*
 * Memory for reads whose blocks are judged at once. A server checks its term several times a second and a walk reads hundreds of blocks,
 * and new memory for each read costs more than judging it.
 */
import { BLOCK_BYTES } from "@holdfast/environment";

/** Enough for one window of a walk, and for the hints. */
const SLAB_BYTES = 72 * BLOCK_BYTES;

/** Slabs that are kept. A process has one for each read that it ever had under way at once, up to this number. */
const SPARE_MAX = 16;

const spare: Uint8Array[] = [];

/** The memory of one read. */
export class ReadMemory {
  #slab: Uint8Array | undefined;
  #usedBytes = 0;
  #isReusable = true;

  /** So many blocks, with any content. */
  take(count: number): Uint8Array {
    const [start, end] = [this.#usedBytes, this.#usedBytes + count * BLOCK_BYTES];
    if (end > SLAB_BYTES) return new Uint8Array(count * BLOCK_BYTES);
    this.#slab ??= spare.pop() ?? new Uint8Array(SLAB_BYTES);
    this.#usedBytes = end;
    return this.#slab.subarray(start, end);
  }

  /** A read into it has failed. The device may still fill it, so no other read may have it. */
  spoil(): void {
    this.#isReusable = false;
  }

  /** Nothing refers to its blocks any more. */
  release(): void {
    if (this.#slab !== undefined && this.#isReusable && spare.length < SPARE_MAX) spare.push(this.#slab);
    this.#slab = undefined;
  }
}
