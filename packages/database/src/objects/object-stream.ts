/*
 * The source of an object that can be read only once.
 *
 * The stream keeps a copy of the bytes that the server has not recorded yet, so that the next membership can write them again. A write
 * that is refused for lack of space cannot be retried, so the volume grows in advance.
 */
import { BLOCK_BYTES, KIB, MIB } from "@holdfast/environment/internal";
import { type ObjectSource, SourceReader } from "@holdfast/object-store";
import { nodeClock } from "@holdfast/platform-node";

/** The volume grows in advance by as many bytes as the stream has delivered so far, within these bounds. A shorter stream needs only its length. */
const AHEAD_BYTES_MIN = 256 * KIB;
const AHEAD_BYTES_MAX = 16 * MIB;

/**
 * A safety factor for the space made in advance. Earlier chunks may still await their blocks, and other processes need
 * space too.
 */
const MARGIN = 3;

/** The copy is kept in pages, so that tiny chunks cost no more memory than large ones. */
const PAGE_BYTES = 64 * KIB;

/** The streams that this process is reading. They compete for the same free space, so room is made for all together. */
const begun: Set<ObjectStream> = new Set();

/** An iterable source, from the call until {@link close}. */
export class ObjectStream {
  readonly #closing: AbortController = new AbortController();
  readonly #reader: SourceReader;
  /** The buffered pages, by page number. */
  readonly #pages: Map<number, Uint8Array> = new Map();
  #readBytes = 0;
  /** The read in flight, which may have begun under a former membership. A failed read is kept, so later calls fail too. */
  #reading: Promise<boolean> | undefined;
  #aheadBytes = 0;

  constructor(source: ObjectSource) {
    this.#reader = new SourceReader(source, nodeClock, this.#closing.signal);
  }

  /** Yields the bytes from `offset` on. Calls `makeRoom` ahead of them, so that each chunk has space. */
  async *chunks(
    offset: number,
    makeRoom: (sizeBytes: number) => Promise<void>,
  ): AsyncGenerator<Uint8Array, void, void> {
    if (!this.#closing.signal.aborted) begun.add(this);
    let [doneBytes, roomBytes] = [offset, 0];
    while (this.#readBytes < AHEAD_BYTES_MIN && (await (this.#reading ??= this.#read())));
    const leastBytes = Math.min(AHEAD_BYTES_MIN, this.#readBytes + BLOCK_BYTES);
    while (doneBytes < this.#readBytes || (await (this.#reading ??= this.#read()))) {
      const start = doneBytes % PAGE_BYTES;
      const page = this.#pages.get(Math.floor(doneBytes / PAGE_BYTES));
      if (page === undefined) throw new RangeError(`byte ${doneBytes} of the source is not kept`);
      const chunk = page.subarray(start, start + this.#readBytes - doneBytes);
      doneBytes += chunk.length;
      if (doneBytes > roomBytes) {
        this.#aheadBytes = Math.min(Math.max(doneBytes, leastBytes), AHEAD_BYTES_MAX);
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
    const page = this.#pages.getOrInsertComputed(number, () => new Uint8Array(PAGE_BYTES));
    const bytes = this.#reader.take(PAGE_BYTES - start);
    page.set(bytes, start);
    this.#readBytes += bytes.length;
    this.#reading = undefined;
    return true;
  }
}
