/* Counts and sums the matches of a query by their groups. */
import { Cell, CellMap, compareCells, NULL, NUMBER, typeNameOf } from "../cell.ts";
import { ExactSum } from "./exact-sum.ts";
import { type Match, misfitOf, orderedCellOf, type Sink } from "./matches.ts";
import type { Query, Slot } from "./query.ts";
import type { TotalsRow } from "./types.ts";

/** The limit of the groups of one call. */
const GROUPS_MAX = 50_000;

/** A value of a result. If its cell does not tell what the record has, it keeps that record's key. */
interface Found {
  readonly cell: Cell;
  readonly key: string | undefined;
}

interface Group {
  readonly label: readonly Found[];
  count: number;
  readonly sums: readonly ExactSum[];
  readonly least: (Found | undefined)[];
  readonly greatest: (Found | undefined)[];
}

/** The groups by the values of their remaining fields. */
interface Branch {
  next: CellMap<Branch> | undefined;
  group: Group | undefined;
}

/** Gives the value that a record has at a path. */
export type StoredValues = (key: string, path: string) => unknown;

/** The sink of `totals`. */
export class Totals implements Sink {
  readonly #query: Query;
  readonly #root: Branch = newBranch();
  readonly #groups: Group[] = [];
  /** For each field of `by`, the present match's value, or the first day of its period. */
  readonly #label: Cell[];
  readonly #days: readonly Cell[];

  constructor(query: Query) {
    this.#query = query;
    this.#days = query.by.map(() => new Cell());
    this.#label = [...this.#days];
    if (query.by.length === 0) this.#root.group = this.#newGroup([]);
  }

  take(match: Match): boolean {
    const { sum, min, max } = this.#query;
    const group = this.#groupOf(match);
    group.count += 1;
    for (let at = 0; at < sum.length; at += 1) addTo(group.sums[at] as ExactSum, match, sum[at] as Slot);
    for (let at = 0; at < min.length; at += 1)
      group.least[at] = extremeOf(group.least[at], match, min[at] as Slot, -1);
    for (let at = 0; at < max.length; at += 1)
      group.greatest[at] = extremeOf(group.greatest[at], match, max[at] as Slot, 1);
    return true;
  }

  /** The records that {@link rows} needs. */
  keys(): Set<string> {
    const found = this.#groups.flatMap(({ label, least, greatest }) => [...label, ...least, ...greatest]);
    return new Set(found.flatMap((each) => each?.key ?? []));
  }

  /** @throws RangeError for a sum that cannot be exact. */
  rows(storedAt: StoredValues): TotalsRow[] {
    const { by, sum, min, max } = this.#query;
    const valueOf = (found: Found | undefined, path: string): unknown =>
      found?.key === undefined ? (found?.cell.stored() ?? null) : storedAt(found.key, path);
    const rowOf = ({ label, count, sums, least, greatest }: Group): unknown => ({
      group: by.map(({ path, period }, at) => {
        const value = valueOf(label[at], path);
        return period === undefined || value === null ? value : period.labelOf(Number(value));
      }),
      count,
      ...(sum.length > 0 && { sum: byPath(sum, (path, at) => resultOf(sums[at] as ExactSum, path)) }),
      ...(min.length > 0 && { min: byPath(min, (path, at) => valueOf(least[at], path)) }),
      ...(max.length > 0 && { max: byPath(max, (path, at) => valueOf(greatest[at], path)) }),
    });
    // The cast relies on the program, which declares the type of its records.
    return this.#groups.sort(compareLabels).map(rowOf) as TotalsRow[];
  }

  #groupOf(match: Match): Group {
    const { by } = this.#query;
    let branch = this.#root;
    for (let at = 0; at < by.length; at += 1) {
      const cell = (this.#label[at] = this.#labelOf(match, at));
      const next = (branch.next ??= new CellMap());
      branch = next.get(cell) ?? next.set(cell, newBranch());
    }
    return (branch.group ??= this.#newGroup(this.#label.map((cell) => foundOf(match, cell))));
  }

  #labelOf(match: Match, at: number): Cell {
    const field = this.#query.by[at] as Query["by"][number];
    const cell = orderedCellOf(match, field, "by");
    if (field.period === undefined || cell.type === NULL) return cell;
    const start = field.period.startOf(cell);
    if (start === undefined)
      throw misfitOf(match, "by", `${field.path} is ${typeNameOf(cell.type)}, and has no day`);
    return (this.#days[at] as Cell).set(NUMBER, start, false);
  }

  #newGroup(label: readonly Found[]): Group {
    if (this.#groups.length === GROUPS_MAX)
      throw new RangeError(
        `totals has more than ${GROUPS_MAX} groups: narrow options.where, or scan in the order of an index`,
      );
    const group = {
      label,
      count: 0,
      sums: this.#query.sum.map(() => new ExactSum()),
      least: [],
      greatest: [],
    };
    this.#groups.push(group);
    return group;
  }
}

function byPath<V>(slots: readonly Slot[], make: (path: string, at: number) => V): Record<string, V> {
  return Object.fromEntries(slots.map(({ path }, at) => [path, make(path, at)]));
}

function newBranch(): Branch {
  return { next: undefined, group: undefined };
}

function addTo(sum: ExactSum, match: Match, { path, slot }: Slot): void {
  const { type, value, isBigint } = match.cells[slot] as Cell;
  if (type === NULL) return;
  if (type === NUMBER && isBigint === true) sum.addBigint(BigInt(value));
  else if (type === NUMBER && typeof value === "number" && Number.isFinite(value)) sum.add(value);
  else
    throw misfitOf(
      match,
      "sum",
      `${path} is ${type === NUMBER ? "infinite" : `${typeNameOf(type)}, and no number`}`,
    );
}

function resultOf(sum: ExactSum, path: string): number | bigint {
  const result = sum.result();
  if (typeof result === "string") throw new RangeError(`the sum of ${path} ${result}`);
  return result;
}

function extremeOf(known: Found | undefined, match: Match, field: Slot, sign: number): Found | undefined {
  const cell = orderedCellOf(match, field, sign < 0 ? "min" : "max");
  const isBeyond = cell.type !== NULL && (known === undefined || sign * compareCells(cell, known.cell) > 0);
  return isBeyond ? foundOf(match, cell) : known;
}

function foundOf(match: Match, cell: Cell): Found {
  return { cell: new Cell().take(cell), key: cell.stored() === undefined ? match.key() : undefined };
}

function compareLabels(one: Group, other: Group): number {
  for (let at = 0; at < one.label.length; at += 1) {
    const order = compareCells((one.label[at] as Found).cell, (other.label[at] as Found).cell);
    if (order !== 0) return order;
  }
  return 0;
}
