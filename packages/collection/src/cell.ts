/*
 * A value as indexes and queries compare it. It is the same whether it comes from a record, a condition or an entry, so a query has the
 * same result with any index.
 */
import { types } from "node:util";
import { kindOf } from "@holdfast/datasets/internal";

/** The letters of the types, in their order. They are stored. The plain dates and times of Temporal have the letters from "e" to "h". */
export const NULL = "a";
export const BOOLEAN = "b";
export const DATE = "d";
export const NUMBER = "n";
export const TEXT = "t";

/** The type of what has no order, and equals no value: an object, an array, bytes, NaN or a duration. */
export const UNORDERED = "x";

/** The letter of each type of Temporal without a time zone. Such values can be compared only with those of their own type. */
export const PLAIN_TYPES: ReadonlyMap<string, string> = new Map([
  ["Temporal.PlainDate", "e"],
  ["Temporal.PlainDateTime", "f"],
  ["Temporal.PlainTime", "g"],
  ["Temporal.PlainYearMonth", "h"],
]);

/** Added to a year, it makes each year of Temporal a positive number of six digits. */
export const YEAR_OFFSET = 500_000;

const TYPE_NAMES: ReadonlyMap<string, string> = new Map([
  [NULL, "null"],
  [BOOLEAN, "a boolean"],
  [DATE, "a Date"],
  [NUMBER, "a number"],
  [TEXT, "text"],
  ...Array.from(PLAIN_TYPES, ([kind, letter]): [string, string] => [letter, `a ${kind}`]),
]);

interface ExactTime {
  readonly epochMilliseconds: number;
  readonly epochNanoseconds: bigint;
}

interface PlainTime {
  toString(options: { readonly calendarName: "always"; readonly fractionalSecondDigits: 9 }): string;
}

/** A value with its type. A query fills the same cells again for each entry. */
export class Cell {
  type: string = NULL;
  /** A bigint only if no number equals it. For a date, its whole milliseconds; for a plain date or time, the digits of its ISO fields. */
  value: number | bigint | string | boolean = 0;
  /** Of a date, after its milliseconds. */
  nanoseconds = 0;
  /** Whether a number was stored as a bigint. Undefined if that is not known, as in the key of an entry. */
  isBigint: boolean | undefined = undefined;

  set(type: string, value: Cell["value"], isBigint?: boolean): this {
    this.type = type;
    this.value = value;
    this.nanoseconds = 0;
    this.isBigint = isBigint;
    return this;
  }

  take(other: Cell): this {
    this.set(other.type, other.value, other.isBigint).nanoseconds = other.nanoseconds;
    return this;
  }

  /** Takes a value of a program. A missing one is null. */
  read(value: unknown): this {
    if (typeof value === "string") return this.set(TEXT, value);
    if (typeof value === "number")
      return this.set(Number.isNaN(value) ? UNORDERED : NUMBER, value + 0, false);
    if (typeof value === "boolean") return this.set(BOOLEAN, value);
    if (value === null || value === undefined) return this.set(NULL, 0);
    if (typeof value === "object") return this.#readTime(value);
    if (typeof value !== "bigint") return this.set(UNORDERED, 0);
    const nearest = Number(value);
    return this.set(NUMBER, Number.isFinite(nearest) && BigInt(nearest) === value ? nearest : value, true);
  }

  /** The value as a record has it. Undefined if only the record can tell, as for a time, which may be of several classes. */
  stored(): unknown {
    const { type, value, isBigint } = this;
    if (type === NUMBER) return isBigint === undefined ? undefined : isBigint ? BigInt(value) : value;
    return type === NULL ? null : type === TEXT || type === BOOLEAN ? value : undefined;
  }

  #readTime(value: object): this {
    if (types.isDate(value))
      return this.set(Number.isNaN(value.getTime()) ? UNORDERED : DATE, value.getTime());
    const kind = kindOf(value);
    // The casts are safe: the tag names the class.
    if (kind === "Temporal.Instant" || kind === "Temporal.ZonedDateTime") {
      const { epochMilliseconds: ms, epochNanoseconds } = value as ExactTime;
      this.set(DATE, ms).nanoseconds = Number(epochNanoseconds - BigInt(ms) * 1_000_000n);
      return this;
    }
    const type = PLAIN_TYPES.get(kind);
    if (type === undefined) return this.set(UNORDERED, 0);
    // As for the `compare` of these types, the calendar does not count.
    const text = (value as PlainTime).toString({ calendarName: "always", fractionalSecondDigits: 9 });
    const shifted = text.replace(/^[+-]?\d+(?=-)/, (year) => String(Number(year) + YEAR_OFFSET));
    return this.set(type, shifted.replaceAll(/\[.*|\D/g, ""));
  }
}

/** Finds something by the value of a cell. */
export class CellMap<V> {
  readonly #byValue: Map<unknown, V> = new Map();
  /** The values of null and of times look like numbers or text. */
  #byText: Map<unknown, V> | undefined;

  get(cell: Cell): V | undefined {
    return isItsOwnKey(cell) ? this.#byValue.get(cell.value) : this.#byText?.get(keyOf(cell));
  }

  set(cell: Cell, value: V): V {
    if (isItsOwnKey(cell)) this.#byValue.set(cell.value, value);
    else (this.#byText ??= new Map()).set(keyOf(cell), value);
    return value;
  }
}

/** Negative if `one` sorts first. */
export function compareCells(one: Cell, other: Cell): number {
  if (one.type !== other.type) return one.type < other.type ? -1 : 1;
  const { value } = one;
  if (value === other.value) return one.nanoseconds - other.nanoseconds;
  if (typeof value === "string" && typeof other.value === "string") return compareTexts(value, other.value);
  return value < other.value ? -1 : 1;
}

/** Compares by code points, as the store compares keys. The operators of the language put a pair of surrogates below U+E000. */
export function compareTexts(one: string, other: string): number {
  const length = Math.min(one.length, other.length);
  let at = 0;
  while (at < length && one.charCodeAt(at) === other.charCodeAt(at)) at += 1;
  if (at === length) return one.length - other.length;
  // The texts may differ in the second half of a pair.
  const before = at === 0 ? 0 : (one.codePointAt(at - 1) ?? 0) - (other.codePointAt(at - 1) ?? 0);
  return before || (one.codePointAt(at) ?? 0) - (other.codePointAt(at) ?? 0);
}

/** The name of a type, for messages. */
export function typeNameOf(type: string): string {
  return TYPE_NAMES.get(type) ?? "a value without an order";
}

function isItsOwnKey({ type }: Cell): boolean {
  return type === TEXT || type === NUMBER || type === BOOLEAN;
}

function keyOf({ type, value, nanoseconds }: Cell): unknown {
  if (type === NULL || type === UNORDERED) return type;
  return type === DATE && nanoseconds === 0 ? value : `${type}${value}.${nanoseconds}`;
}
