/*
 * Remembers where reads began with a long run of deletions, so that later reads begin behind it (W30 in
 * docs/internals/protocols/scans.md). A trimmed log or a queue would otherwise be read through all its deletions each time.
 *
 * A stretch is a fact about rows, which never change. So it needs no lock, and nobody has to invalidate it.
 */
import {
  CursorAtPosition,
  copyKeyAt,
  type ItemPosition,
  mergeCursors,
  type PositionedCursor,
} from "@holdfast/segment/internal";
import { copyRange, type Key, type KeyRange, rangeHas } from "@holdfast/wire-format/internal";
import { rest } from "../keys/key-ranges.ts";
import type { ItemTable } from "../memtable/item-table.ts";

/** Fewer deletions are cheaper to pass than to remember. */
const DELETIONS_MIN = 32;

/** A run is also noted after each so many deletions, because its reader may give up and begin anew. */
const NOTED_EVERY = 4096;

const STRETCHES_MAX = 16;

/** The rows that a read view reads: those of a manifest, and the first ones of each table. */
export interface ReadViewRows {
  readonly version: bigint;
  readonly tables: readonly { readonly table: ItemTable; readonly rowCount: number }[];
}

/** A range in which the newest row of each key is a deletion. */
interface Stretch {
  readonly range: KeyRange;
  readonly version: bigint;
  /** The rows that are known to leave it empty. Tables are named by their ids, so that they can be collected. */
  tables: readonly { readonly id: number; readonly rowCount: number }[];
}

/** The stretches of one store. */
export class DeletedStretches {
  /** Newest first. */
  #stretches: readonly Stretch[] = [];

  /** The cursor that `open` makes for `range`, without the deletions that it is known to begin with. */
  cursor(
    rows: ReadViewRows,
    range: KeyRange,
    isReverse: boolean,
    open: (left: KeyRange) => PositionedCursor,
  ): PositionedCursor {
    const known = this.#find(rows, isReverse ? range.end : range.start);
    const left = rest(range, isReverse ? known?.start : known?.end, isReverse);
    if (left === undefined) return mergeCursors([], { dropTombstones: false });
    return new LeadingDeletions(open(left), (next) => this.#note(rows, rest(range, next, !isReverse)));
  }

  #find(rows: ReadViewRows, key: Key): KeyRange | undefined {
    for (const stretch of this.#stretches) {
      if (stretch.version !== rows.version || !rangeHas(stretch.range, key) || !isPartOf(stretch, rows))
        continue;
      if (staysEmpty(stretch, rows)) {
        stretch.tables = idsOf(rows);
        return stretch.range;
      }
      this.#stretches = this.#stretches.filter((other) => other !== stretch);
    }
    return undefined;
  }

  #note(rows: ReadViewRows, range: KeyRange | undefined): void {
    if (range === undefined) return;
    const others = this.#stretches.filter(
      ({ range: old }) => !rangeHas(range, old.start) || !rangeHas(range, old.end),
    );
    const stretch = { range: copyRange("range", range), version: rows.version, tables: idsOf(rows) };
    this.#stretches = [stretch, ...others].slice(0, STRETCHES_MAX);
  }
}

/** True if the read view has all rows of tables that the stretch relies on. An earlier read view lacks some deletions. */
function isPartOf(stretch: Stretch, { tables }: ReadViewRows): boolean {
  return stretch.tables.every((then) =>
    tables.some(({ table, rowCount }) => table.id === then.id && rowCount >= then.rowCount),
  );
}

/** True if no row that was written since is an item within the stretch. */
function staysEmpty(stretch: Stretch, { tables }: ReadViewRows): boolean {
  for (const { table, rowCount } of tables)
    for (let row = stretch.tables.find(({ id }) => id === table.id)?.rowCount ?? 0; row < rowCount; row += 1)
      if (table.valueAt(row) !== undefined && rangeHas(stretch.range, table.keyAt(row))) return false;
  return true;
}

function idsOf({ tables }: ReadViewRows): Stretch["tables"] {
  return tables.map(({ table, rowCount }) => ({ id: table.id, rowCount }));
}

/** Passes the rows of a cursor on, and reports how far they were all deletions. */
class LeadingDeletions extends CursorAtPosition implements PositionedCursor {
  position: ItemPosition;
  readonly #cursor: PositionedCursor;
  /** Called with a key before which there is no item, or with undefined if there is none at all. */
  readonly #report: (next: Key | undefined) => void;
  #isLeading = true;
  #count = 0;

  constructor(cursor: PositionedCursor, report: (next: Key | undefined) => void) {
    super();
    this.#cursor = cursor;
    this.#report = report;
    this.position = cursor.position;
  }

  nextSync(): boolean | undefined {
    const hasRow = this.#cursor.nextSync();
    return hasRow === undefined ? undefined : this.#arrive(hasRow);
  }

  async next(): Promise<boolean> {
    return this.#arrive(await this.#cursor.next());
  }

  #arrive(hasRow: boolean): boolean {
    this.position = this.#cursor.position;
    if (!this.#isLeading) return hasRow;
    this.#isLeading = hasRow && this.position.valueLength < 0;
    if (this.#isLeading ? (this.#count += 1) % NOTED_EVERY === 0 : this.#count >= DELETIONS_MIN)
      this.#report(hasRow ? copyKeyAt(this.position) : undefined);
    return hasRow;
  }
}
