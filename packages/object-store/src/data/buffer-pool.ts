import { BLOCK_BYTES, MIB } from "@holdfast/environment";

/** Enough for the reads and writes that one member has in flight. */
const KEPT_BYTES_MAX: number = 16 * MIB;

/** Reuses buffers, because the page faults of new memory cost several times as much as filling it. */
export class BufferPool {
  readonly #free: Map<number, Uint8Array[]> = new Map();
  #keptBytes = 0;

  /** Whole blocks, at least `bytes` long, with any content. */
  take(bytes: number): Uint8Array {
    const length = Math.max(BLOCK_BYTES, 1 << (32 - Math.clz32(bytes - 1)));
    const kept = this.#free.get(length)?.pop();
    if (kept === undefined) return new Uint8Array(length);
    this.#keptBytes -= length;
    return kept;
  }

  give(buffer: Uint8Array): void {
    if (this.#keptBytes + buffer.length > KEPT_BYTES_MAX) return;
    this.#keptBytes += buffer.length;
    const free = this.#free.get(buffer.length);
    if (free === undefined) this.#free.set(buffer.length, [buffer]);
    else free.push(buffer);
  }

  clear(): void {
    this.#free.clear();
    this.#keptBytes = 0;
  }
}
