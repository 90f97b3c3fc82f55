/* The plain model: a map of records, which each query filters and sorts. It knows nothing of entries. */
import type { IndexRange, IndexValue, KeyedRecord, RecordChange } from "@holdfast/collection";

export interface User {
  readonly email: string | null;
  readonly team: string;
  readonly points: number;
  readonly isActive: boolean;
  /** No two keys have the same one. */
  readonly seat: bigint;
  readonly past: { readonly joined?: Date };
  /** The names of the migrations that it has been through. */
  readonly migrations: readonly string[];
  readonly padding: string;
}

export const INDEXES = {
  email: { fields: ["email"], unique: true },
  rank: { fields: ["team", "points"] },
  joined: { fields: ["isActive", "past.joined"] },
  seat: { fields: ["team", "seat"], unique: true },
} as const;

export type IndexName = keyof typeof INDEXES;

export interface Content {
  records: Map<string, { readonly value: User; readonly expiresAtMs?: unknown }>;
  readonly indexes: Set<IndexName>;
}

export const NOT_UNIQUE = "ERR_HOLDFAST_NOT_UNIQUE";

/** Gives the code of the error, if there is one. */
export function applyBatch(content: Content, changes: readonly RecordChange<User>[]): string | undefined {
  const records = new Map(content.records);
  for (const { key, value, expiresAtMs } of changes)
    if (value === undefined) records.delete(key);
    else records.set(key, { value, expiresAtMs });
  const emails = [...records.values()].flatMap(({ value }) => value.email ?? []);
  if (new Set(emails).size < emails.length) return NOT_UNIQUE;
  content.records = records;
  return undefined;
}

/** Empty if the record is not in the index. */
export function valuesIn(
  index: IndexName,
  { email, team, points, seat, isActive, past }: User,
): readonly IndexValue[] {
  const values = {
    email: [email],
    rank: [team, points],
    joined: past.joined === undefined ? [] : [isActive, past.joined],
    seat: [team, seat],
  };
  return values[index].flatMap((value) => value ?? []);
}

export function select({ records }: Content, index: IndexName, range: IndexRange): KeyedRecord<User>[] {
  const found = [...records]
    .map(([key, { value }]) => ({ key, value, values: valuesIn(index, value) }))
    .filter(({ values }) => values.length > 0 && isWithin(values, range))
    .sort((one, other) => compare([...one.values, one.key], [...other.values, other.key]))
    .map(({ key, value }) => ({ key, value }));
  return range.reverse === true ? found.reverse() : found;
}

/** Compares as many values as `others` has. */
export function compare(values: readonly IndexValue[], others: readonly IndexValue[]): number {
  const orders = others.map((other, at) =>
    typeof other === "string"
      ? Buffer.compare(Buffer.from(String(values[at])), Buffer.from(other))
      : Number(values[at]) - Number(other),
  );
  return orders.find((order) => order !== 0) ?? 0;
}

function isWithin(values: readonly IndexValue[], range: IndexRange): boolean {
  const { prefix = [], startsWith = "" } = range;
  const holds = (bound: IndexRange["from"], isRight: (order: number) => boolean): boolean =>
    bound === undefined || isRight(compare(values, Array.isArray(bound) ? bound : [...prefix, bound]));
  return (
    compare(values, prefix) === 0 &&
    String(values[prefix.length]).startsWith(startsWith) &&
    holds(range.from, (order) => order >= 0) &&
    holds(range.after, (order) => order > 0) &&
    holds(range.to, (order) => order <= 0) &&
    holds(range.before, (order) => order < 0)
  );
}
