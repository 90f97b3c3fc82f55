/* Queries as the manual states them, over a plain array. */
import type { Operators } from "@holdfast/collection";
import type { Value } from "../collection/model/schemas.ts";

export interface Stored {
  readonly key: string;
  readonly value: Value;
}

/** A condition, which the model can read, unlike an operator. */
export type Test =
  | readonly ["equals" | "containing" | "startingWith" | "oneOf" | "within", Value]
  | readonly ["not", Test];

export interface Term {
  readonly path: string;
  readonly descending: boolean;
}

export interface Question {
  readonly where: Readonly<Record<string, Test>>;
  readonly range: { readonly prefix?: string; readonly after?: string; readonly to?: string };
  readonly filter?: (record: Value, key: string) => boolean;
}

export interface Report {
  readonly by: readonly (
    | string
    | { readonly path: string; readonly per: string; readonly timeZone: string }
  )[];
  readonly sum: readonly string[];
  readonly min: readonly string[];
  readonly max: readonly string[];
}

/** What the model gives where the call must fail. */
export const REFUSED = "refused";

/** The options of a call. */
export function optionsOf(is: Operators, { where, range, filter }: Question): Value {
  const conditionOf = ([name, operand]: Test): Value =>
    name === "equals" ? operand : (is[name] as Value)(name === "not" ? conditionOf(operand) : operand);
  const conditions = Object.entries(where).map(([path, test]) => [path, conditionOf(test)]);
  return { where: Object.fromEntries(conditions), ...range, ...(filter && { filter }) };
}

/** The matches in key order. */
export function matchesOf(records: readonly Stored[], { where, range, filter }: Question): Stored[] {
  const { prefix = "", after = "", to } = range;
  return records
    .filter(({ key }) => key.startsWith(prefix) && compare(key, after) > 0 && compare(key, to ?? key) <= 0)
    .filter(({ value }) => Object.entries(where).every(([path, test]) => holds(test, at(value, path))))
    .filter(({ key, value }) => filter?.(value, key) ?? true)
    .toSorted((one, other) => compare(one.key, other.key));
}

/** @param matches - In key order. */
export function sorted(matches: readonly Stored[], terms: readonly Term[], reverse: boolean): Stored[] {
  const orderOf = (one: Stored, other: Stored): number =>
    terms
      .map(
        ({ path, descending }) => (descending ? -1 : 1) * compare(at(one.value, path), at(other.value, path)),
      )
      .find((order) => order !== 0) ?? 0;
  return reverse ? matches.toSorted(orderOf).toReversed() : matches.toSorted(orderOf);
}

export function totalsOf(matches: readonly Stored[], { by, sum, min, max }: Report): Value {
  const groupOf = ({ value }: Stored): Value[] =>
    by.map((field) => (typeof field === "string" ? at(value, field) : labelOf(at(value, field.path), field)));
  const compareGroups = (one: Value[], other: Value[]): number =>
    one.map((value, own) => compare(value, other[own])).find((order) => order !== 0) ?? 0;
  const groups = by.length === 0 ? [[]] : matches.map(groupOf).toSorted(compareGroups);
  const rows = groups
    .filter((group, own) => own === 0 || compareGroups(group, groups[own - 1] ?? []) !== 0)
    .map((group) => {
      const own = matches.filter((match) => compareGroups(groupOf(match), group) === 0);
      const each = (paths: readonly string[], fold: (values: Value[]) => Value): object =>
        Object.fromEntries(
          paths.map((path) => [
            path,
            fold(own.map(({ value }) => at(value, path)).filter((value) => value !== null)),
          ]),
        );
      return {
        group,
        count: own.length,
        ...(sum.length > 0 && { sum: each(sum, sumOf) }),
        ...(min.length > 0 && { min: each(min, (values) => values.toSorted(compare)[0] ?? null) }),
        ...(max.length > 0 && { max: each(max, (values) => values.toSorted(compare).at(-1) ?? null) }),
      };
    });
  return rows.some((row) => Object.values(row.sum ?? {}).includes(REFUSED)) ? REFUSED : rows;
}

function sumOf(values: readonly Value[]): Value {
  if (values.some((value) => rankOf(value) !== rankOf(0))) return REFUSED;
  if (!values.some((value) => typeof value === "bigint"))
    return values.reduce((sum, value) => sum + value, 0);
  return values.some((value) => typeof value === "number" && !Number.isInteger(value))
    ? REFUSED
    : values.reduce((sum, value) => sum + BigInt(value), 0n);
}

function labelOf(time: Date | null, { per, timeZone }: Exclude<Report["by"][number], string>): string | null {
  const day = time?.toTemporalInstant().toZonedDateTimeISO(timeZone).toPlainDate();
  if (day === undefined) return null;
  const first = per === "week" ? day.subtract({ days: day.dayOfWeek - 1 }) : day;
  return first.toString().slice(0, per === "year" ? 4 : per === "month" ? 7 : 10);
}

function at(record: Value, path: string): Value {
  return path.split(".").reduce((value, name) => value?.[name], record) ?? null;
}

function holds([name, operand]: Test, value: Value): boolean {
  const equals = (one: Value, other: Value): boolean => rankOf(one) >= 0 && compare(one, other) === 0;
  if (name === "not") return !holds(operand, value);
  if (name === "equals") return equals(value, operand);
  if (name === "oneOf") return operand.some((each: Value) => equals(value, each));
  if (name === "containing") return Array.isArray(value) && value.some((each) => equals(each, operand));
  if (name === "startingWith") return typeof value === "string" && value.startsWith(operand);
  const signs: Record<string, readonly number[]> = { from: [0, 1], after: [1], to: [-1, 0], before: [-1] };
  return Object.entries(operand).every(
    ([bound, end]) => rankOf(value) === rankOf(end) && signs[bound]?.includes(Math.sign(compare(value, end))),
  );
}

/** -1 for a value without an order. */
function rankOf(value: Value): number {
  if (value === null) return 0;
  if (Number.isNaN(value)) return -1;
  if (value instanceof Date) return 2;
  if (value instanceof Temporal.PlainDate) return 3;
  return { boolean: 1, number: 4, bigint: 4, string: 5 }[typeof value as "string"] ?? -1;
}

export function compare(one: Value, other: Value): number {
  if (rankOf(one) !== rankOf(other)) return rankOf(one) - rankOf(other);
  if (one instanceof Temporal.PlainDate) return Temporal.PlainDate.compare(one, other);
  if (typeof one !== "string") return Number(one > other) - Number(one < other);
  const digitsOf = (text: string): string =>
    Array.from(text, (letter) => letter.codePointAt(0)?.toString(16).padStart(6, "0")).join("");
  return Number(digitsOf(one) > digitsOf(other)) - Number(digitsOf(one) < digitsOf(other));
}
