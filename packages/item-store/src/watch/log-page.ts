/* Turns rows into whole changes. */
import { concatBytes } from "@holdfast/environment/internal";
import { type LoggedChange, LogRow } from "./log-format.ts";
import type { LogPosition, PlacedRow } from "../types/watch.ts";
import { positionText } from "./position.ts";

/** About what a change takes in memory beside its key and value. */
const CHANGE_MEMORY_BYTES = 256;

/** All changes behind `after`, up to the place `last`. */
export class LogPage {
  readonly after: LogPosition;
  /** The first ones may lie at or before `after`, which can be within a row. */
  readonly changes: (LoggedChange & { readonly place: bigint })[] = [];
  last: bigint;
  /** The text of the position at `last`, made once for all watchers. */
  end: string;
  sizeBytes = 0;
  /** True if changes are missing behind `last` (J6). */
  isBeforeGap = false;
  /** The beginning of a long value. */
  readonly #pieces: Uint8Array[] = [];

  constructor(after: LogPosition) {
    this.after = after;
    this.last = after.place;
    this.end = positionText(after);
  }

  /** True if its first change needs more rows. A later change that does is left to the next page. */
  get isUnfinished(): boolean {
    return this.changes.length === 0 && this.#pieces.length > 0;
  }

  /** True if it has the change that follows a position. */
  continues({ log, place }: LogPosition): boolean {
    return log === this.after.log && place >= this.after.place && place < this.last;
  }

  /** True if it continues a position that this log has given. One from another history may lie between two changes (J9). */
  knows(position: LogPosition): boolean {
    if (!this.continues(position)) return false;
    return position.place === this.after.place || this.changes.some(({ place }) => place === position.place);
  }

  /** Takes the next rows. */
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
