/* Decodes the rows of a log into changes, and joins values that span several rows. */
import { concatBytes } from "@holdfast/environment/internal";
import { type LoggedChange, LogRow } from "./log-format.ts";
import type { LogPosition, PlacedRow } from "../types/watch.ts";
import { positionText } from "./position.ts";

/** The approximate memory of a change, without its key and value. */
const CHANGE_MEMORY_BYTES = 256;

/** All changes that follow `after`, up to the place `last`. */
export class LogPage {
  readonly after: LogPosition;
  /** The first changes may lie at or before `after`, which can be within a row. */
  readonly changes: (LoggedChange & { readonly place: bigint })[] = [];
  last: bigint;
  /** The text of the position at `last`, made once for all watchers. */
  end: string;
  sizeBytes = 0;
  /** True if changes are missing after `last` (J6). */
  isBeforeGap = false;
  /** The pieces so far of a value that spans several rows. */
  readonly #pieces: Uint8Array[] = [];

  constructor(after: LogPosition) {
    this.after = after;
    this.last = after.place;
    this.end = positionText(after);
  }

  /** True if the page's first change needs more rows. An incomplete later change is left to the next page. */
  get isUnfinished(): boolean {
    return this.changes.length === 0 && this.#pieces.length > 0;
  }

  /** True if the page has the change that follows a position. */
  continues({ log, place }: LogPosition): boolean {
    return log === this.after.log && place >= this.after.place && place < this.last;
  }

  /**
   * Like {@link continues}, but the position must also be one that this log has issued. One from another copy of the
   * volume may lie between two changes (J9).
   */
  knows(position: LogPosition): boolean {
    if (!this.continues(position)) return false;
    return position.place === this.after.place || this.changes.some(({ place }) => place === position.place);
  }

  /** Appends the changes of the next rows. */
  add(rows: readonly PlacedRow[]): void {
    for (const row of rows) if (!this.isBeforeGap) this.#add(row);
    if (!this.isUnfinished) this.#pieces.length = 0;
    this.end = positionText({ log: this.after.log, place: this.last });
  }

  #add({ place, bytes }: PlacedRow): void {
    const { changes, isContinued } = LogRow.decode(bytes);
    this.isBeforeGap = changes.length === 0;
    this.sizeBytes += bytes.length + changes.length * CHANGE_MEMORY_BYTES;
    changes.forEach(({ key, value }, index) => {
      if (value !== undefined) this.#pieces.push(value);
      if (isContinued) return;
      this.last = place - BigInt(changes.length - 1 - index);
      this.changes.push({ key, value: joined(this.#pieces.splice(0)), place: this.last });
    });
  }
}

function joined(pieces: readonly Uint8Array[]): Uint8Array | undefined {
  return pieces.length <= 1 ? pieces[0] : concatBytes(pieces);
}
