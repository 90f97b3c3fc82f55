/*
 * Buffers for reads and writes. Under sustained use they come from one arena, which saves the page faults of new memory and two copies
 * of each byte: one for direct I/O, and one for the checksum.
 */
import { BLOCK_BYTES, MIB } from "@holdfast/environment/internal";
import { pieceMemory } from "./piece-checksum.ts";

/** Enough for all windows, reads and writes of a member. Only the part that was used takes memory. */
const ARENA_BYTES: number = 56 * MIB;

/** The arena reserves gigabytes of addresses, so light use goes without it. */
const LIGHT_BYTES_MAX: number = 8 * MIB;

/** The buffers of one member. */
export class BufferPool {
  readonly #free: Map<number, Uint8Array[]> = new Map();
  /** The part of the arena that has not been cut into buffers. */
  #uncut: Uint8Array | undefined;
  #takenBytes = 0;

  /** Whole blocks, at least `bytes` long, with any content. */
  take(bytes: number): Uint8Array {
    const length = 2 ** (32 - Math.clz32(Math.max(BLOCK_BYTES, bytes) - 1));
    return this.#free.get(length)?.pop() ?? this.#cut(length) ?? new Uint8Array(length);
  }

  give(buffer: Uint8Array): void {
    if (buffer.buffer !== this.#uncut?.buffer) return;
    this.#free.getOrInsert(buffer.length, []).push(buffer);
  }

  /** Leaves the arena to the garbage collector. Buffers in use stay valid. */
  clear(): void {
    this.#free.clear();
    this.#uncut = undefined;
    this.#takenBytes = 0;
  }

  #cut(length: number): Uint8Array | undefined {
    this.#takenBytes += length;
    if (this.#takenBytes <= LIGHT_BYTES_MAX) return undefined;
    const uncut = (this.#uncut ??= pieceMemory(ARENA_BYTES));
    if (uncut.length < length) return undefined;
    this.#uncut = uncut.subarray(length);
    return uncut.subarray(0, length);
  }
}
