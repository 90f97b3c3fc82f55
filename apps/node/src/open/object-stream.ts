/* The source of an object that can be read only once. A refused write cannot be repeated, so room is made ahead of the chunks. */
import { KIB, MIB } from "@holdfast/environment";

/** Room is made for as much as the stream has had so far, within these bounds. */
const AHEAD_BYTES_MIN = 256 * KIB;
const AHEAD_BYTES_MAX = 16 * MIB;

/** Earlier chunks may still wait for their blocks, and other processes need some too. */
const MARGIN = 3;

type Chunk = Uint8Array | string;
type Step = IteratorResult<Chunk>;

/** Those of this process that are being read. They all use the room that one of them sees. */
const begun: Set<ObjectStream> = new Set();

/** An iterable source, from the call until {@link close}. */
export class ObjectStream {
  readonly #source: object;
  readonly #iterator: Iterator<Chunk> | AsyncIterator<Chunk>;
  #first: Promise<Step> | undefined;
  #aheadBytes = AHEAD_BYTES_MIN;
  #isDone = false;

  constructor(source: Iterable<Chunk> | AsyncIterable<Chunk>) {
    this.#source = source;
    this.#iterator =
      Symbol.asyncIterator in source ? source[Symbol.asyncIterator]() : source[Symbol.iterator]();
    // A Node.js stream that fails before it is read ends the process. The first step reports the failure.
    this.#first = Promise.resolve(this.#iterator.next());
    void Promise.allSettled([this.#first]);
  }

  /** True once a write has taken a chunk. */
  get isBegun(): boolean {
    return this.#first === undefined;
  }

  /** The chunks, each after `makeRoom` has covered it. */
  async *chunks(makeRoom: (sizeBytes: number) => Promise<void>): AsyncGenerator<Chunk, void, void> {
    const first = this.#first;
    this.#first = undefined;
    begun.add(this);
    let [doneBytes, roomBytes] = [0, 0];
    for (
      let step = await first;
      step !== undefined && step.done !== true;
      step = await this.#iterator.next()
    ) {
      const chunkBytes = sizeOf(step.value);
      doneBytes += chunkBytes;
      if (doneBytes > roomBytes) {
        this.#aheadBytes = Math.min(Math.max(doneBytes, AHEAD_BYTES_MIN), AHEAD_BYTES_MAX);
        roomBytes = doneBytes + this.#aheadBytes;
        await makeRoom(chunkBytes + MARGIN * [...begun].reduce((sum, stream) => sum + stream.#aheadBytes, 0));
      }
      yield step.value;
    }
    this.#isDone = true;
  }

  /** Tells an unfinished source to release its resources. It does not wait, because the source may hang. */
  close(): void {
    begun.delete(this);
    if (this.#isDone) return;
    // The iterator of a stalled Node.js stream would return only after its next chunk.
    const source = this.#source;
    if ("destroy" in source && typeof source.destroy === "function") source.destroy();
    // As in `for await`, the error that ended the reading takes precedence over an error of the clean-up.
    void Promise.allSettled([(async () => await this.#iterator.return?.())()]);
  }
}

/** The store refuses any other chunk. */
function sizeOf(chunk: unknown): number {
  if (typeof chunk === "string") return Buffer.byteLength(chunk);
  return ArrayBuffer.isView(chunk) ? chunk.byteLength : 0;
}
