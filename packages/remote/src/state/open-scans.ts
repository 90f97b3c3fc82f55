/*
 * The member's side of scans through a socket. A scan keeps its point in time only while its generator lives, so the member keeps the generator between
 * two answers. A scan that fits into one answer is never kept, and no limit applies to it. A `getMany` of several answers
 * keeps a read view too, so it counts as a scan.
 */
import type { DatasetReadView } from "@holdfast/datasets/internal";
import type { Entry } from "@holdfast/item-store/internal";
import { overLimit } from "../errors.ts";
import { HEAP_BYTES_PER_SCAN, MEMBER_SCANS_MAX, SCANS_MAX, type StepSize } from "../limits.ts";
import type { ScanPage } from "../messages/item-messages.ts";

/** What an answer has. */
export interface AnswerSize {
  /** After how much it ends. Undefined: it is one page of the store. */
  readonly size: StepSize | undefined;
  /** True if it has only the number of the items. */
  readonly isCount: boolean;
}

/** The open scans of all clients. */
export interface ScanPool {
  count: number;
  readonly heapBytes?: number | undefined;
}

interface OpenScan {
  readonly answers?: AsyncGenerator<ScanPage, void, void>;
  /** In place of `answers`, for a `getMany`. */
  readonly readView?: DatasetReadView;
  isCounted: boolean;
}

/** The scans of one client, by their handles. */
export class OpenScans {
  readonly #pool: ScanPool;
  readonly #scans: Map<number, OpenScan> = new Map();
  #count = 0;

  constructor(pool: ScanPool) {
    this.#pool = pool;
  }

  /** The first answer. @throws ClientError `ERR_HOLDFAST_CLIENT_LIMIT` if it is not the last, and too many scans are open. */
  async open(
    handle: number,
    pages: AsyncIterable<readonly Entry[]>,
    { size, isCount }: AnswerSize,
  ): Promise<ScanPage> {
    if (this.has(handle)) throw new RangeError(`an open scan already has the handle ${handle}`);
    this.#scans.set(handle, {
      answers: size === undefined ? eachPageOf(pages) : answersOf(pages, { ...size, isCount }),
      isCounted: false,
    });
    return await this.next(handle);
  }

  /** The next answer. The last one, and an error, close the scan. */
  async next(handle: number): Promise<ScanPage> {
    const scan = this.#scans.get(handle);
    if (scan?.answers === undefined) throw unknownScan(handle);
    try {
      const { value: answer } = await scan.answers.next();
      if (answer === undefined || this.#scans.get(handle) !== scan) throw unknownScan(handle);
      if (answer.isLast) await this.close(handle);
      else if (!scan.isCounted) this.#admit(scan);
      return answer;
    } catch (error) {
      await this.close(handle);
      throw error;
    }
  }

  /** Keeps a read view until {@link close}. @throws ClientError `ERR_HOLDFAST_CLIENT_LIMIT` if too many scans are open, and releases it. */
  hold(handle: number, readView: DatasetReadView): void {
    const scan = { readView, isCounted: false };
    try {
      this.#admit(scan);
    } catch (error) {
      readView.release();
      throw error;
    }
    this.#scans.set(handle, scan);
  }

  readViewOf(handle: number): DatasetReadView {
    const readView = this.#scans.get(handle)?.readView;
    if (readView === undefined) throw unknownScan(handle);
    return readView;
  }

  has(handle: number): boolean {
    return this.#scans.has(handle);
  }

  /** Frees the place at once, and the read view when the read under way has ended. Idempotent. */
  async close(handle: number): Promise<void> {
    const scan = this.#scans.get(handle);
    if (scan === undefined) return;
    this.#scans.delete(handle);
    if (scan.isCounted) this.#add(-1);
    scan.readView?.release();
    await scan.answers?.return();
  }

  /** A client always gets one place, whatever the others take. */
  #admit(scan: OpenScan): void {
    if (this.#count >= SCANS_MAX) throw overLimit(SCANS_MAX, "open scans of one client");
    const { count, heapBytes = Infinity } = this.#pool;
    const countMax = Math.min(MEMBER_SCANS_MAX, Math.floor(heapBytes / HEAP_BYTES_PER_SCAN));
    if (this.#count > 0 && count >= countMax) throw overLimit(countMax, "open scans of all clients");
    scan.isCounted = true;
    this.#add(1);
  }

  #add(count: number): void {
    this.#count += count;
    this.#pool.count += count;
  }
}

/** A full answer leaves only when a further item is found, so that the last answer is known as such. */
async function* answersOf(
  pages: AsyncIterable<readonly Entry[]>,
  { itemsMax, bytesMax, isCount }: StepSize & Pick<AnswerSize, "isCount">,
): AsyncGenerator<ScanPage, void, void> {
  let entries: Entry[] = [];
  let [count, bytes] = [0, 0];
  for await (const page of pages) {
    for (const entry of page) {
      if (count === itemsMax || bytes >= bytesMax) {
        yield { entries, count, isLast: false };
        [entries, count, bytes] = [[], 0, 0];
      }
      if (!isCount) entries.push(entry);
      count += 1;
      bytes += entry.key.length + entry.value.length;
    }
  }
  yield { entries, count, isLast: true };
}

async function* eachPageOf(pages: AsyncIterable<readonly Entry[]>): AsyncGenerator<ScanPage, void, void> {
  for await (const entries of pages) yield { entries, count: entries.length, isLast: false };
  yield { entries: [], count: 0, isLast: true };
}

function unknownScan(handle: number): RangeError {
  return new RangeError(`none of the open scans has the handle ${handle}`);
}
