/* The plain model: a map of records, which each query filters and sorts. It knows nothing of entries. */
import type { FieldOptions, IndexRange, KeyedRecord, RecordChange } from "@holdfast/collection";

export interface User {
  readonly email: string | null;
  readonly team: string;
  readonly points: number;
  readonly isActive: boolean;
  /** No two keys have the same one. */
  readonly seat: bigint;
  readonly past: { readonly joined?: Date };
  readonly city: string;
  readonly tags: readonly string[];
  readonly aliases: readonly { readonly name: string }[];
  readonly mentor?: number | null;
  /** The names of the migrations that it has been through. */
  readonly migrations: readonly string[];
}

export type Value = string | number | bigint | boolean | Date | null;
export type Range = IndexRange<readonly Value[]>;

/** The paths of a user, and all that each one reaches. */
const PATHS = {
  email: (user: User) => [user.email],
  team: (user: User) => [user.team],
  points: (user: User) => [user.points],
  isActive: (user: User) => [user.isActive],
  seat: (user: User) => [user.seat],
  "past.joined": (user: User) => [user.past.joined],
  city: (user: User) => [user.city],
  tags: (user: User) => user.tags,
  "aliases.name": (user: User) => user.aliases.map(({ name }) => name),
  mentor: (user: User) => [user.mentor],
};

export type Field = FieldOptions & { readonly path: keyof typeof PATHS };

export interface Definition {
  readonly fields: readonly (Field | Field["path"])[];
  readonly unique?: boolean;
  readonly where?: { readonly isActive?: boolean; readonly mentor?: null };
}

export const PLAIN_INDEXES = {
  email: { fields: ["email"], unique: true },
  rank: { fields: ["team", "points"] },
  joined: { fields: ["isActive", "past.joined"] },
  seat: { fields: ["team", "seat"], unique: true },
} as const;

export interface Content {
  records: Map<string, { readonly value: User; readonly expiresAtMs?: unknown }>;
  readonly indexes: Map<string, Definition>;
}

export const NOT_UNIQUE = "ERR_HOLDFAST_NOT_UNIQUE";

/** Gives the code of the error, if there is one. */
export function applyBatch(content: Content, changes: readonly RecordChange<User>[]): string | undefined {
  const records = new Map(content.records);
  for (const { key, value, expiresAtMs } of changes)
    if (value === undefined) records.delete(key);
    else records.set(key, { value, expiresAtMs });
  for (const index of content.indexes.values()) {
    const rows =
      index.unique === true ? [...records.values()].flatMap(({ value }) => rowsIn(index, value)) : [];
    if (new Set(rows.map((row) => textOf(index, row))).size < rows.length) return NOT_UNIQUE;
  }
  content.records = records;
  return undefined;
}

/** The values under which the index finds the record, as the record spells them. */
export function rowsIn(index: Definition, user: User): (readonly Value[])[] {
  const { isActive = user.isActive, mentor } = index.where ?? {};
  if (isActive !== user.isActive || (mentor === null && typeof user.mentor === "number")) return [];
  let rows: (readonly Value[])[] = [[]];
  for (const { path, nulls } of fieldsOf(index)) {
    const present = PATHS[path](user).flatMap<Value>((value) => value ?? []);
    const values = present.length === 0 && nulls === true ? [null] : present;
    rows = rows.flatMap((row) => values.map((value) => [...row, value]));
  }
  return [...new Map(rows.map((row) => [textOf(index, row), row])).values()];
}

export function select({ records }: Content, index: Definition, range: Range): KeyedRecord<User>[] {
  const directions = fieldsOf(index).map(({ descending }) => (descending === true ? -1 : 1));
  const found = [...records]
    .flatMap(([key, { value }]) => rowsIn(index, value).map((row) => ({ key, value, row })))
    .filter(({ row }) => isWithin(index, row, range))
    .sort((one, other) => compare(index, [...one.row, one.key], [...other.row, other.key], directions))
    .map(({ key, value }) => ({ key, value }));
  return range.reverse === true ? found.reverse() : found;
}

/** Compares as many values as `others` has. */
export function compare(
  index: Definition,
  values: readonly Value[],
  others: readonly Value[],
  directions: readonly number[] = [],
): number {
  const own = foldedRow(index, values);
  const orders = foldedRow(index, others).map((other, at) => {
    if (other === null || own[at] === null) return Number(other === null) - Number(own[at] === null);
    return typeof other === "string"
      ? Buffer.compare(Buffer.from(String(own[at])), Buffer.from(other))
      : Number(own[at]) - Number(other);
  });
  return orders.map((order, at) => order * (directions[at] ?? 1)).find((order) => order !== 0) ?? 0;
}

function fieldsOf({ fields }: Definition): Field[] {
  return fields.map((field) => (typeof field === "string" ? { path: field } : field));
}

/** It is right for the texts that programs draw. */
function foldedRow(index: Definition, row: readonly Value[]): Value[] {
  const fields = fieldsOf(index);
  return row.map((value, at) =>
    typeof value === "string" && fields[at]?.ignoreCase === true
      ? value.toLowerCase().replaceAll("ß", "ss").replaceAll("o\u0308", "ö")
      : value,
  );
}

function textOf(index: Definition, row: readonly Value[]): string {
  return JSON.stringify(foldedRow(index, row).map((value) => (value === null ? 0 : String(value))));
}

function isWithin(index: Definition, row: readonly Value[], range: Range): boolean {
  const { prefix = [], startsWith } = range;
  const boundOf = (bound: Range["from"]): readonly Value[] =>
    bound === undefined ? [] : Array.isArray(bound) ? bound : [...prefix, bound as Value];
  const holds = (bound: Range["from"], isRight: (order: number) => boolean): boolean =>
    bound === undefined || isRight(compare(index, row, boundOf(bound)));
  const bounds = [range.from, range.after, range.to, range.before].map(boundOf);
  // A bound selects only values of its type, unless null is a bound at the same place.
  const isOtherType = row.some((value, at) => {
    const there = bounds.filter(
      (bound) => bound.length > at && compare(index, row, bound.slice(0, at)) === 0,
    );
    return value === null && there.length > 0 && there.every((bound) => bound[at] !== null);
  });
  const [next, beginning] = [row, [...prefix, startsWith ?? ""]].map(
    (values) => foldedRow(index, values)[prefix.length],
  );
  return (
    compare(index, row, prefix) === 0 &&
    !isOtherType &&
    (startsWith === undefined || (typeof next === "string" && next.startsWith(String(beginning)))) &&
    holds(range.from, (order) => order >= 0) &&
    holds(range.after, (order) => order > 0) &&
    holds(range.to, (order) => order <= 0) &&
    holds(range.before, (order) => order < 0)
  );
}
