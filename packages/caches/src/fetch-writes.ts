/*
 * Turns the chunks of one read into writes. One write is in progress while the next is collected.
 *
 * A batch is written when it is full or old. So readers stay close behind a slow origin, and even a fetcher that lives for a tenth of a
 * second stores some data. Both limits grow, so that a long read needs few extents.
 */
import { type Cancel, type Clock, doubledPause } from "@holdfast/environment/internal";
import { PIECE_UNIT_BYTES, roundDown } from "@holdfast/on-demand/internal";

const AGE_FIRST_MS = 100;
const AGE_MAX_MS = 2000;
const GROWTH = 4;

/** Options of {@link FetchWrites}. */
export interface FetchWritesOptions {
  readonly clock: Clock;
  readonly start: number;
  readonly firstBytes: number;
  readonly mostBytes: number;
  /** Resolves with false if the rest is not needed any more. */
  readonly write: (offset: number, chunks: readonly Uint8Array[]) => Promise<boolean>;
}

/** The writes of one claim. */
export class FetchWrites {
  readonly #options: FetchWritesOptions;
  readonly #chunks: Uint8Array[] = [];
  #heldBytes = 0;
  #offset: number;
  #fullBytes: number;
  #ageMs = AGE_FIRST_MS;
  #cancelTimer: Cancel | undefined;
  #writes: Promise<boolean> = Promise.resolve(true);
  #earlierWrites: Promise<boolean> = this.#writes;

  constructor(options: FetchWritesOptions) {
    this.#options = options;
    this.#offset = options.start;
    this.#fullBytes = options.firstBytes;
  }

  /** Takes a chunk, and resolves when there is room for the next: with false if no more is needed. */
  add(chunk: Uint8Array): Promise<boolean> {
    const { clock, mostBytes } = this.#options;
    if (chunk.length > 0) this.#chunks.push(chunk);
    this.#heldBytes += chunk.length;
    while (this.#heldBytes > this.#fullBytes) {
      this.#write(roundDown(this.#fullBytes, PIECE_UNIT_BYTES));
      this.#fullBytes = Math.min(mostBytes, GROWTH * this.#fullBytes);
    }
    if (this.#heldBytes >= PIECE_UNIT_BYTES)
      this.#cancelTimer ??= clock.at(clock.now() + this.#ageMs, () => {
        this.#ageMs = doubledPause(this.#ageMs, AGE_MAX_MS);
        this.#write(roundDown(this.#heldBytes, PIECE_UNIT_BYTES));
      });
    return this.#earlierWrites;
  }

  /** Writes the rest of a complete read, and waits for all writes. */
  async complete(): Promise<void> {
    this.#write(this.#heldBytes);
    await this.#writes;
  }

  /** Writes the whole units of a read that broke off, and waits for all writes. */
  async salvage(): Promise<void> {
    this.#write(roundDown(this.#heldBytes, PIECE_UNIT_BYTES));
    await this.#writes;
  }

  /** Writes nothing more, and waits for all writes. */
  async discard(): Promise<void> {
    this.#write(0);
    await this.#writes;
  }

  #write(bytes: number): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    if (bytes === 0) return;
    const offset = this.#offset;
    const chunks = takeBytes(this.#chunks, bytes);
    this.#offset += bytes;
    this.#heldBytes -= bytes;
    this.#earlierWrites = this.#writes;
    this.#writes = this.#writes.then((isNeeded) => isNeeded && this.#options.write(offset, chunks));
    // The next call reports the failure.
    this.#writes.catch(() => {});
  }
}

/** Removes the first `bytes` bytes from a list of chunks. */
function takeBytes(chunks: Uint8Array[], bytes: number): readonly Uint8Array[] {
  let leftBytes = bytes;
  for (const [index, chunk] of chunks.entries()) {
    if (chunk.length > leftBytes) {
      const whole = chunks.splice(0, index);
      chunks[0] = chunk.subarray(leftBytes);
      return leftBytes === 0 ? whole : [...whole, chunk.subarray(0, leftBytes)];
    }
    leftBytes -= chunk.length;
  }
  return chunks.splice(0);
}
