/* The scans of one run of a client's transaction. The client says how far its body has come, so the run depends on no item beyond that. */
import type { Entry, TransactionCursor } from "@holdfast/item-store";
import type { CursorMark } from "../messages/item-messages.ts";

/** What an entry takes beside its key and its value. A full page thus also stands for the buffers of its scan. */
const ENTRY_BYTES = 256;

interface Served {
  readonly cursor: TransactionCursor<Entry>;
  /** The entries of the pages before the present one. */
  passedCount: number;
  pageCount: number;
  pageBytes: number;
}

/** The open cursors of one run, by the numbers that the client gave them. */
export class ServedCursors {
  readonly #open: Map<number, Served> = new Map();
  readonly #charge: (bytes: number) => void;

  /** @param charge - Called with each change in the memory of the pages. It throws to refuse. */
  constructor(charge: (bytes: number) => void) {
    this.#charge = charge;
  }

  add(number: number, cursor: TransactionCursor<Entry>): void {
    if (this.#open.has(number)) throw new RangeError(`the transaction already has a scan ${number}`);
    this.#open.set(number, { cursor, passedCount: 0, pageCount: 0, pageBytes: 0 });
  }

  /** The next page; empty at the end. */
  async read(number: number): Promise<readonly Entry[]> {
    const served = this.#open.get(number);
    if (served === undefined) throw new RangeError(`the transaction has no scan ${number}`);
    const page = await served.cursor.read();
    if (this.#open.get(number) !== served) return page;
    const bytes = page.reduce((sum, { key, value }) => sum + ENTRY_BYTES + key.length + value.length, 0);
    this.#charge(bytes - served.pageBytes);
    served.passedCount += served.pageCount;
    served.pageCount = page.length;
    served.pageBytes = bytes;
    return page;
  }

  /** Notes what the body has taken, and closes these cursors. One whose request was refused is unknown, and has given nothing. */
  close(marks: readonly CursorMark[]): void {
    for (const { cursor: number, takenCount } of marks) {
      const served = this.#open.get(number);
      if (served === undefined) continue;
      this.#open.delete(number);
      if (takenCount > served.passedCount) served.cursor.take(takenCount - served.passedCount);
      void served.cursor.close();
      this.#charge(-served.pageBytes);
    }
  }
}
