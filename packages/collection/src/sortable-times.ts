/* The values of Temporal that have an order, as the parts from which `sortable.ts` makes their text. */
import { kindOf } from "@holdfast/item-store/internal";

interface Exact {
  readonly epochMilliseconds: number;
  readonly epochNanoseconds: bigint;
}

interface Plain {
  toString(options: { readonly calendarName: "always"; readonly fractionalSecondDigits: 9 }): string;
}

/** The letter of each type without a time zone. Such values can be compared only with those of their own type. */
export const PLAIN_TYPES: ReadonlyMap<string, string> = new Map([
  ["Temporal.PlainDate", "e"],
  ["Temporal.PlainDateTime", "f"],
  ["Temporal.PlainTime", "g"],
  ["Temporal.PlainYearMonth", "h"],
]);

/** Added to a year, it makes each year of Temporal a positive number of six digits. */
const YEAR_OFFSET = 500_000;

/** An instant or a zoned time as its whole milliseconds since 1970, and the nanoseconds after them. Undefined for any other object. */
export function exactTimeOf(value: object): [ms: number, nanoseconds: number] | undefined {
  const kind = kindOf(value);
  if (kind !== "Temporal.Instant" && kind !== "Temporal.ZonedDateTime") return undefined;
  // The cast is safe: the tag names the class.
  const { epochMilliseconds, epochNanoseconds } = value as Exact;
  return [epochMilliseconds, Number(epochNanoseconds - BigInt(epochMilliseconds) * 1_000_000n)];
}

/** The letter of a plain date or time, and the digits of its ISO fields. As for its `compare`, the calendar does not count. */
export function plainTimeOf(value: object): string | undefined {
  const letter = PLAIN_TYPES.get(kindOf(value));
  if (letter === undefined) return undefined;
  // The cast is safe: the tag names the class.
  const text = (value as Plain).toString({ calendarName: "always", fractionalSecondDigits: 9 });
  const shifted = text.replace(/^[+-]?\d+(?=-)/, (year) => String(Number(year) + YEAR_OFFSET));
  return letter + shifted.replaceAll(/\[.*|\D/g, "");
}
