import { parseDuration, UsageError } from "@holdfast/text";

const TIME = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d(?:[.,]\d+)?)?)(Z|[+-]\d\d(?::?\d\d)?)$/i;

/** An age, or a time in ISO 8601, as milliseconds since 1970. A time needs its zone, because a wrong guess would be hours off. */
export function parseTime(text: string, nowMs: number): number {
  if (/^\d.*[wdhms]$/.test(text)) return nowMs - parseDuration(text);
  const [, day = "", time = "", zone = ""] = TIME.exec(text) ?? [];
  const timeMs = Date.parse(`${day}T${time.replace(",", ".")}${zone.length === 3 ? `${zone}:00` : zone}`);
  // The parser takes February 30 for a day in March.
  if (!Number.isNaN(timeMs) && new Date(day).toISOString().startsWith(day)) return timeMs;
  throw new UsageError(
    `"${text}" is neither a time with its zone nor an age: write 2027-03-01T14:30:00Z, 2027-03-01T15:30+01:00 or 10m`,
  );
}
