/*
 * The source of an object that can be read only once.
 *
 * It keeps a copy of the bytes that the server has not recorded yet, so that the next membership can write them again. A write that is
 * refused for lack of space cannot be repeated, so room is made ahead of the bytes.
 */
import { KIB, MIB } from "@holdfast/environment/internal";
import { type ObjectSource, SourceReader } from "@holdfast/object-store";
import { nodeClock } from "@holdfast/platform-node";

/** Room is made for as much as the stream has had so far, within these bounds. */
const AHEAD_BYTES_MIN = 256 * KIB;
const AHEAD_BYTES_MAX = 16 * MIB;

/** Earlier chunks may still wait for their blocks, and other processes need some too. */
const MARGIN = 3;

/** The copy is kept in pages, so that tiny chunks cost no more memory than large ones. */
const PAGE_BYTES = 64 * KIB;

/** The streams that this process is reading. They all share the free space that each of them sees. */
const begun: Set<ObjectStream> = new Set();

/** An iterable source, from the call until {@link close}. */
export class ObjectStream {
  readonly #closing: AbortController = new AbortController();
  readonly #reader: SourceReader;
  /** By their numbers. */
  readonly #pages: Map<number, Uint8Array> = new Map();
  #readBytes = 0;
  /** The read under way, which may have begun under a former membership. A failed one stays. */
  #reading: Promise<boolean> | undefined;
  #aheadBytes = AHEAD_BYTES_MIN;

  constructor(source: ObjectSource) {
    this.#reader = new SourceReader(source, nodeClock, this.#closing.signal);
  }

  /** The bytes from `offset` on, each after `makeRoom` has covered it. */
  async *chunks(
    offset: number,
    makeRoom: (sizeBytes: number) => Promise<void>,
  ): AsyncGenerator<Uint8Array, void, void> {
    if (!this.#closing.signal.aborted) begun.add(this);
    let [doneBytes, roomBytes] = [offset, 0];
    while (doneBytes < this.#readBytes || (await (this.#reading ??= this.#read()))) {
      const start = doneBytes % PAGE_BYTES;
      const page = this.#pages.get(Math.floor(doneBytes / PAGE_BYTES));
      if (page === undefined) throw new RangeError(`byte ${doneBytes} of the source is not kept`);
      const chunk = page.subarray(start, start + this.#readBytes - doneBytes);
      doneBytes += chunk.length;
      if (doneBytes > roomBytes) {
        this.#aheadBytes = Math.min(Math.max(doneBytes, AHEAD_BYTES_MIN), AHEAD_BYTES_MAX);
        roomBytes = doneBytes + this.#aheadBytes;
        await makeRoom(
          chunk.length + MARGIN * [...begun].reduce((sum, stream) => sum + stream.#aheadBytes, 0),
        );
      }
      yield chunk;
    }
  }

  /** Frees the copy of the bytes before `offset`. */
  release(offset: number): void {
    for (const number of this.#pages.keys())
      if ((number + 1) * PAGE_BYTES <= offset) this.#pages.delete(number);
  }

  /** Tells an unfinished source to release its resources. It does not wait, because the source may hang. */
  close(): void {
    begun.delete(this);
    this.#closing.abort();
    this.#reader.close();
  }

  /** False at the end of the source. */
  async #read(): Promise<boolean> {
    if (!(await this.#reader.hasMore())) return false;
    const [number, start] = [Math.floor(this.#readBytes / PAGE_BYTES), this.#readBytes % PAGE_BYTES];
    const page = this.#pages.get(number) ?? new Uint8Array(PAGE_BYTES);
    const bytes = this.#reader.take(PAGE_BYTES - start);
    page.set(bytes, start);
    this.#pages.set(number, page);
    this.#readBytes += bytes.length;
    this.#reading = undefined;
    return true;
  }
}
