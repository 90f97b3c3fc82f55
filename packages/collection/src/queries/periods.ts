/*
 * The day, week, month or year of a time in a zone, as the number of its first day since 1970.
 *
 * Asking `Intl` takes longer than all other work on an entry. So the offset of a zone is kept for each day on which it does not change.
 */
import { outOfRange } from "@holdfast/environment/internal";
import { type Cell, DATE, PLAIN_TYPES, YEAR_OFFSET } from "../cell.ts";

const DAY_MS = 86_400_000;
const DATE_MS_MAX = 8.64e15;

const UNITS = ["day", "week", "month", "year"] as const;

/** The types that have a day, but no time zone. */
const WITH_DAY = new Set(
  ["Temporal.PlainDate", "Temporal.PlainDateTime"].map((kind) => PLAIN_TYPES.get(kind)),
);

/** Limits of the zones that a process keeps, and of the days in each map. */
const [ZONES_MAX, DAYS_MAX] = [64, 20_000];

const zones: Map<string, Zone> = new Map();

/** For each unit, the first days of the periods of recent days. */
const startsOfUnits: Map<string, Map<number, number>> = new Map();

/** A way to group times. */
export class Period {
  readonly #unit: (typeof UNITS)[number];
  readonly #zone: Zone;
  readonly #starts: Map<number, number>;
  #lastDay = Number.NaN;
  #lastStart = 0;

  /** @throws RangeError for an unknown unit or zone. */
  constructor(name: string, per: string | undefined, timeZone: string | undefined) {
    const unit = UNITS.find((known) => known === per);
    if (unit === undefined) throw outOfRange(`${name}.per`, '"day", "week", "month" or "year"', per);
    this.#unit = unit;
    this.#starts = startsOfUnits.getOrInsertComputed(unit, () => new Map());
    this.#zone = zoneOf(`${name}.timeZone`, timeZone);
  }

  /** The first day of the period of a time. Undefined for a value that has no day. */
  startOf({ type, value }: Cell): number | undefined {
    if (type !== DATE && !WITH_DAY.has(type)) return undefined;
    const day = typeof value === "number" ? this.#zone.dayOf(value) : dayOfDigits(String(value));
    // An index mostly gives times in their order.
    if (day !== this.#lastDay)
      this.#lastStart = this.#starts.get(day) ?? kept(this.#starts, day, firstDayOf(day, this.#unit));
    this.#lastDay = day;
    return this.#lastStart;
  }

  labelOf(start: number): string {
    const [day = ""] = new Date(start * DAY_MS).toISOString().split("T");
    return this.#unit === "year" ? day.slice(0, -6) : this.#unit === "month" ? day.slice(0, -3) : day;
  }
}

class Zone {
  readonly #format: Intl.DateTimeFormat | undefined;
  /** For each day in UTC, the offset at its start. */
  readonly #offsets: Map<number, number> = new Map();

  constructor(timeZone: string) {
    // The first format of a process loads the data of all zones, which UTC does not need.
    if (timeZone !== "UTC")
      this.#format = new Intl.DateTimeFormat("en-US", { timeZone, timeZoneName: "longOffset" });
  }

  dayOf(ms: number): number {
    const day = Math.floor(ms / DAY_MS);
    if (this.#format === undefined) return day;
    const offsetMs = this.#offsetOfDay(day);
    return Math.floor(
      (ms + (offsetMs === this.#offsetOfDay(day + 1) ? offsetMs : this.#offsetAt(ms))) / DAY_MS,
    );
  }

  #offsetOfDay(day: number): number {
    return (
      this.#offsets.get(day) ?? kept(this.#offsets, day, this.#offsetAt(Math.min(DATE_MS_MAX, day * DAY_MS)))
    );
  }

  #offsetAt(ms: number): number {
    const [, sign, hours = 0, minutes = 0, seconds = 0] =
      /GMT([+\-−])(\d+):(\d+)(?::(\d+))?$/.exec(this.#format?.format(ms) ?? "") ?? [];
    return (sign === "+" ? 1000 : -1000) * (3600 * Number(hours) + 60 * Number(minutes) + Number(seconds));
  }
}

function zoneOf(name: string, timeZone: string | undefined): Zone {
  const expected = 'the name of a time zone, such as "UTC" or "Europe/Berlin"';
  if (timeZone === undefined) throw outOfRange(name, expected, timeZone);
  if (zones.size === ZONES_MAX) zones.clear();
  try {
    return zones.getOrInsertComputed(timeZone, () => new Zone(timeZone));
  } catch (cause) {
    throw Object.assign(outOfRange(name, expected, timeZone), { cause });
  }
}

function firstDayOf(day: number, unit: (typeof UNITS)[number]): number {
  const date = new Date(day * DAY_MS);
  if (unit === "week") date.setUTCDate(date.getUTCDate() - ((date.getUTCDay() + 6) % 7));
  if (unit === "month") date.setUTCDate(1);
  if (unit === "year") date.setUTCMonth(0, 1);
  // The period of the earliest dates begins before the first day that a Date can show.
  return Number.isNaN(date.getTime()) ? -DATE_MS_MAX / DAY_MS : date.getTime() / DAY_MS;
}

function dayOfDigits(digits: string): number {
  const [year, month, day] = [digits.slice(0, 6), digits.slice(6, 8), digits.slice(8, 10)].map(Number);
  return new Date(0).setUTCFullYear(Number(year) - YEAR_OFFSET, Number(month) - 1, day) / DAY_MS;
}

function kept(days: Map<number, number>, day: number, value: number): number {
  if (days.size === DAYS_MAX) days.clear();
  days.set(day, value);
  return value;
}
