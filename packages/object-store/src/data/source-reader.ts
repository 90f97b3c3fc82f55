/*
 * Reads the source of an object into the writer's buffers. A chunk is copied completely before the next one is requested, so a source may
 * reuse its buffer.
 */
import { checkBytes, checkText, type Clock, unlessAborted, utf8 } from "@holdfast/environment/internal";
import type { ObjectSource } from "../api.ts";
import { chunksOfSource } from "./source-chunks.ts";

/** A source that never waits must not block the event loop: other events get a turn after this many chunks. */
const CHUNKS_PER_TURN = 4096;

type Step = IteratorResult<unknown>;

/** The bytes of a source, in portions that the caller chooses. */
export class SourceReader {
  readonly #iterator: Iterator<unknown> | AsyncIterator<unknown>;
  readonly #source: object;
  readonly #clock: Clock;
  readonly #signal: AbortSignal;
  #first: Promise<Step> | undefined;
  #chunk: Uint8Array = new Uint8Array(0);
  /** The first half of a surrogate pair that ended the last chunk. */
  #half = "";
  #chunksCount = 0;
  #isDone = false;

  /** @param signal - Ends a wait for the source, with its reason as the error. */
  constructor(source: ObjectSource, clock: Clock, signal: AbortSignal) {
    const chunks = chunksOfSource(source);
    this.#iterator =
      Symbol.asyncIterator in chunks ? chunks[Symbol.asyncIterator]() : chunks[Symbol.iterator]();
    this.#source = chunks;
    this.#clock = clock;
    this.#signal = signal;
    // A Node.js stream that fails before it is read ends the process. `hasMore` reports the failure.
    this.#first = Promise.resolve(this.#iterator.next());
    this.#first.catch(() => {});
  }

  /** Waits for a byte or for the end. */
  async hasMore(): Promise<boolean> {
    while (this.#chunk.length === 0 && !this.#isDone) {
      this.#chunksCount += 1;
      if (this.#chunksCount % CHUNKS_PER_TURN === 0) await this.#clock.yield();
      if (this.#signal.aborted) throw this.#signal.reason;
      const next = this.#first ?? this.#iterator.next();
      this.#first = undefined;
      const step = "then" in next ? await unlessAborted(next, this.#signal, () => this.#signal.reason) : next;
      this.#isDone = step.done === true;
      this.#chunk = this.#encodeChunk(this.#isDone ? this.#chunk : step.value);
    }
    return !this.#isDone;
  }

  /** Up to `bytesMax` of the bytes that have arrived. They are valid until the next {@link hasMore}. */
  take(bytesMax: number): Uint8Array {
    const taken = this.#chunk.subarray(0, bytesMax);
    this.#chunk = this.#chunk.subarray(taken.length);
    return taken;
  }

  /** Tells an unfinished source to release its resources. It does not wait, because the source may hang. */
  close(): void {
    if (this.#isDone) return;
    this.#isDone = true;
    // The iterator of a stalled Node.js stream would return only after its next chunk.
    const source = this.#source;
    if (this.#signal.aborted && "destroy" in source && typeof source.destroy === "function") source.destroy();
    // As in `for await`, the error that ended the reading takes precedence over an error of the clean-up.
    (async () => await this.#iterator.return?.())().catch(() => {});
  }

  #encodeChunk(chunk: unknown): Uint8Array {
    const name = "a chunk of source";
    if (typeof chunk !== "string") {
      checkText(name, this.#half);
      checkBytes(name, chunk, "a string or a Uint8Array");
      return chunk;
    }
    const text = this.#half + chunk;
    this.#half = /[\uD800-\uDBFF]/.test(text.slice(-1)) ? text.slice(-1) : "";
    const whole = text.slice(0, text.length - this.#half.length);
    checkText(name, whole);
    return utf8.encode(whole);
  }
}
