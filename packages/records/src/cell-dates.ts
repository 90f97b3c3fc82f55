/* Reads dates as people write them. `new Date` would guess the order of day and month, take the machine's time zone, and accept 30 February. */
import { invariant } from "@holdfast/environment";
import { isPlainZoneName, UsageError } from "@holdfast/text";

/** The settings for dates that are ambiguous by themselves. */
export interface DateOptions {
  /** Whether the day or the month comes first in a date that ends with its year, such as 01/02/2024. */
  readonly dateOrder?: "dmy" | "mdy" | undefined;
  /**
   * The time zone of times that have no offset. A date without a time means midnight in this zone, or in UTC if no zone
   * is given.
   */
  readonly timeZone?: string | undefined;
}

const MINUTE_MS = 60_000;
const DAY_MS = 24 * 60 * MINUTE_MS;

const MONTHS = "january february march april may june july august september october november december".split(
  " ",
);

const YEAR_FIRST = /^(?<year>\d{4})([-/.])(?<month>\d\d?)\2(?<day>\d\d?)(?!\d)/;
const YEAR_LAST = /^(?<first>\d\d?)([-/.]) ?(?<second>\d\d?)\2 ?(?<year>\d{4}|\d\d)(?!\d)/;
const DAY_AND_NAME = /^(?<day>\d\d?)[- ](?<name>[a-z]{3,9})\.?[- ](?<year>\d{4}|\d\d)(?!\d)/i;
const NAME_AND_DAY = /^(?<name>[a-z]{3,9})\.? (?<day>\d\d?),? (?<year>\d{4})(?!\d)/i;
const TIME =
  /^(?:T|,?\s+)(?<hour>\d\d?):(?<minute>\d\d)(?::(?<second>\d\d)(?:[.,](?<fraction>\d+))?)?(?:\s?(?<half>[ap])m)?\s?(?<zone>\S+)?$/i;
const OFFSET = /^(?:Z|UTC|GMT|(?:UTC|GMT)?([-+])([01]\d|2[0-3])(?::?([0-5]\d)(?::(\d\d))?)?)$/i;

/** The range of years with four digits. A number outside it probably has another unit than the user has named. */
const [FIRST_MS, END_MS] = [Date.parse("0000-01-01T00:00Z"), Date.UTC(10_000, 0)];

const NO_DATE = "is not a date such as 2027-01-31 or 2027-01-31T12:00Z";

/** The dates of one source. */
export class DateCells {
  /** True once a cell had a finer time than the milliseconds of a date. */
  hasCut = false;
  readonly #order: DateOptions["dateOrder"];
  readonly #offsetAt: ((instantMs: number) => number) | undefined;

  /** @throws {@link UsageError} for an unknown time zone. */
  constructor({ dateOrder, timeZone }: DateOptions) {
    this.#order = dateOrder;
    this.#offsetAt = timeZone === undefined ? undefined : offsetsOf(timeZone);
  }

  /** @throws {@link UsageError} whose message continues a sentence that names the cell. */
  read(cell: string): Date {
    const day =
      YEAR_FIRST.exec(cell) ?? YEAR_LAST.exec(cell) ?? DAY_AND_NAME.exec(cell) ?? NAME_AND_DAY.exec(cell);
    if (day?.groups === undefined) {
      const hint = /^-?\d+(?:\.\d+)?$/.test(cell)
        ? ": if it counts from 1970, give it the type unix-seconds or unix-milliseconds"
        : "";
      throw new UsageError(NO_DATE + hint);
    }
    const [midnightMs, rest] = [this.#midnightOf(day.groups), cell.slice(day[0].length)];
    if (rest === "") return new Date(this.#instantsOf(midnightMs)[0] ?? this.#endOfGap(midnightMs));
    const time = TIME.exec(rest)?.groups;
    if (time === undefined) throw new UsageError(NO_DATE);
    const { zone, fraction = "" } = time;
    const wallMs = midnightMs + timeOfDayMs(time);
    this.hasCut ||= /[1-9]/.test(fraction.slice(3));
    if (zone === undefined) return new Date(this.#onlyInstantOf(wallMs));
    const offsetMs = offsetMsOf(zone);
    if (offsetMs === undefined)
      throw new UsageError("has a time zone other than Z, UTC or one such as +01:00");
    return new Date(wallMs - offsetMs);
  }

  /**
   * The date that lies `count` units of `unitMs` after 1970.
   *
   * @throws {@link UsageError} whose message continues a sentence that names the cell.
   */
  since1970(count: number, unitMs: number): Date {
    // Floating-point multiplication may fall just short of a whole millisecond, so the nearest one is tried before
    // rounding down.
    const nearestMs = Math.round(count * unitMs);
    const isWhole = nearestMs / unitMs === count;
    const instantMs = isWhole ? nearestMs : Math.floor(count * unitMs);
    if (instantMs < FIRST_MS || instantMs >= END_MS)
      throw new UsageError(
        `is outside the years 0 to 9999${unitMs > 1 ? ": did you mean the type unix-milliseconds?" : ""}`,
      );
    this.hasCut ||= !isWhole;
    return new Date(instantMs);
  }

  #midnightOf({ year = "", name, first, second, ...parts }: Partial<Record<string, string>>): number {
    if (year.length < 4) throw new UsageError("has no century: save the years with four digits");
    if (first !== undefined && this.#order === undefined)
      throw new UsageError('begins with a day or a month: say which with "--date-order dmy" or "mdy"');
    const [day = parts["day"], month = parts["month"]] =
      this.#order === "dmy" ? [first, second] : [second, first];
    const monthIndex =
      name === undefined
        ? Number(month) - 1
        : MONTHS.findIndex((each) => each.startsWith(name.toLowerCase()));
    if (name !== undefined && monthIndex < 0) throw new UsageError(NO_DATE);
    const date = new Date(0);
    date.setUTCFullYear(Number(year), monthIndex, Number(day));
    if (date.getUTCMonth() === monthIndex) return date.getTime();
    throw new UsageError(
      `is a day that does not exist${first === undefined ? "" : ` with --date-order ${this.#order}`}`,
    );
  }

  #onlyInstantOf(wallMs: number): number {
    if (this.#offsetAt === undefined)
      throw new UsageError('has no time zone: name it, as with "--time-zone UTC" or "Europe/Berlin"');
    const [instantMs, otherMs] = this.#instantsOf(wallMs);
    if (instantMs !== undefined && otherMs === undefined) return instantMs;
    throw new UsageError(
      `${instantMs === undefined ? "does not occur" : "occurs twice"} in that time zone, because the clocks change: add its offset, such as +01:00`,
    );
  }

  /** The instants at which the zone's clocks show this local time, the earlier one first. The offset changes at most once in two days. */
  #instantsOf(wallMs: number): readonly number[] {
    const offsetAt = this.#offsetAt;
    if (offsetAt === undefined) return [wallMs];
    const offsets = new Set([offsetAt(wallMs - DAY_MS), offsetAt(wallMs + DAY_MS)]);
    return Array.from(offsets, (offsetMs) => wallMs - offsetMs).filter(
      (instantMs) => offsets.size === 1 || instantMs + offsetAt(instantMs) === wallMs,
    );
  }

  /** The instant at which a day begins if a daylight-saving change skips its midnight: the instant of that change. */
  #endOfGap(midnightMs: number): number {
    return midnightMs - (this.#offsetAt?.(midnightMs - DAY_MS) ?? 0);
  }
}

/** True for text that begins as a date does. */
export function looksLikeDate(text: string): boolean {
  return YEAR_FIRST.test(text) || YEAR_LAST.exec(text)?.groups?.["year"]?.length === 4;
}

function timeOfDayMs({ half, fraction = "", ...parts }: Partial<Record<string, string>>): number {
  const [hour = 0, minute = 0, second = 0] = ["hour", "minute", "second"].map((name) =>
    Number(parts[name] ?? 0),
  );
  if (hour > (half === undefined ? 23 : 12) || minute > 59 || second > 59)
    throw new UsageError("has a time that does not exist");
  const hours = half === undefined ? hour : (hour % 12) + (half.toLowerCase() === "p" ? 12 : 0);
  return (hours * 60 + minute) * MINUTE_MS + second * 1000 + Number(fraction.slice(0, 3).padEnd(3, "0"));
}

function offsetMsOf(zone: string): number | undefined {
  const match = OFFSET.exec(zone);
  if (match === null) return undefined;
  const [, sign, hours = 0, minutes = 0, seconds = 0] = match;
  return (
    (sign === "-" ? -1 : 1) * ((Number(hours) * 60 + Number(minutes)) * MINUTE_MS + Number(seconds) * 1000)
  );
}

function offsetsOf(timeZone: string): (instantMs: number) => number {
  const fixedMs = offsetMsOf(timeZone);
  if (fixedMs !== undefined) return () => fixedMs;
  const refusal = `--time-zone takes UTC, +01:00 or the name of a place such as Europe/Berlin, not "${timeZone}"`;
  if (!isPlainZoneName(timeZone)) throw new UsageError(refusal);
  try {
    // Temporal would give the offset as a number, but Node.js lacks it where it is built with the system's ICU.
    const format = new Intl.DateTimeFormat("en-US", { timeZone, timeZoneName: "longOffset" });
    return (instantMs) => {
      const offsetMs = offsetMsOf(format.format(instantMs).replace(/.*\s/, "").replace("−", "-"));
      invariant(offsetMs !== undefined, "a long offset has the form GMT+01:00");
      return offsetMs;
    };
  } catch (cause) {
    throw new UsageError(refusal, { cause });
  }
}
