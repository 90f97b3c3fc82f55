/*
 * Follows the end of one log. Reading leaves the log's lock at the server's member, which then either makes the next write or loses the
 * lock (J4). It reports both, so nothing polls.
 */
import { Mutex } from "@holdfast/environment";
import { itemSizeBytes, type LogSpan, type PlacedRow } from "@holdfast/item-store/internal";

type ReadRows = (span: Omit<LogSpan, "dataset">) => AsyncIterable<readonly PlacedRow[]>;

/** The tail of one log in one reign. */
export class LogTail {
  /** The last place of a whole transaction. */
  head: bigint;
  /** The total size of the rows that the head has passed. */
  passedBytes = 0;
  readonly #read: ReadRows;
  readonly #mutex: Mutex = new Mutex();
  readonly #pages: Map<bigint, Promise<readonly PlacedRow[]>> = new Map();
  #news: PromiseWithResolvers<void> = Promise.withResolvers();
  #wakeCount = 1;
  /** The value of `#wakeCount` when the last complete read began. */
  #readCount = 0;

  constructor(head: bigint, read: ReadRows) {
    this.head = head;
    this.#read = read;
  }

  /** Resolves at the next {@link wake}. */
  get news(): Promise<void> {
    return this.#news.promise;
  }

  /** The log may have changed. */
  wake(): void {
    this.#wakeCount += 1;
    this.#news.resolve();
    this.#news = Promise.withResolvers();
  }

  /** Moves the head past all writes that were answered before the call. */
  catchUp(): Promise<void> {
    const wantedCount = this.#wakeCount;
    return this.#mutex.run(async () => {
      if (this.#readCount >= wantedCount) return;
      const wakeCount = this.#wakeCount;
      let [last, sizeBytes] = [undefined as PlacedRow | undefined, 0];
      for await (const rows of this.#read({ after: this.head })) {
        last = rows.at(-1);
        for (const { bytes } of rows) sizeBytes += itemSizeBytes(bytes);
      }
      this.head = last?.place ?? this.head;
      this.passedBytes += sizeBytes;
      this.#readCount = wakeCount;
    });
  }

  /** The next rows up to the head. Members that ask at the same time share the read. */
  pageAfter(after: bigint): Promise<readonly PlacedRow[]> {
    return this.#pages.getOrInsertComputed(after, () =>
      this.#firstPage(after).finally(() => this.#pages.delete(after)),
    );
  }

  async #firstPage(after: bigint): Promise<readonly PlacedRow[]> {
    for await (const rows of this.#read({ after, last: this.head })) return rows;
    return [];
  }
}
