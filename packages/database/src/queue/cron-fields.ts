/*
 * Refuses the fields of a cron pattern that schedulers read in different ways, and names the forms that say what is meant.
 *
 * If both day fields restrict the days, a match of either is enough. But Vixie cron and cronie need a match of both if one of the fields
 * begins with "*", as a step does. POSIX has no steps, and the cron library keeps to either.
 */
import { outOfRange } from "@holdfast/environment/internal";

/** The first and the last value of each field of a pattern with seconds. */
const RANGES = [
  [0, 59],
  [0, 59],
  [0, 23],
  [1, 31],
  [1, 12],
  [0, 6],
] as const;

/** Checks the five or six fields of a new schedule. @throws RangeError */
export function checkCronFields(fields: readonly string[]): void {
  const ranged = fields.map((field, index) => withRanges(field, RANGES.at(index - fields.length)));
  const [cron, spelt] = [fields.join(" "), ranged.join(" ")];
  if (spelt !== cron) throw refusalOf(cron, `a step needs a range, as in "${spelt}"`);
  const [day = "", month = "", weekday = ""] = fields.slice(-3);
  const days = [day, weekday];
  if (weekday.startsWith("+") || days.some((field) => /^[*?]$/.test(field))) return;
  if (!days.some((field) => /^[*?]|,[*?](?!\/)/.test(field))) return;
  const start = fields.slice(0, -3).join(" ");
  const both = `${start} ${day} ${month} +${weekday}`;
  const either = `${start} ${day.replaceAll(/[*?]/g, "1-31")} ${month} ${weekday.replaceAll(/[*?]/g, "0-6")}`;
  throw refusalOf(
    cron,
    `write "${both}" if the day and the weekday must both match, or "${either}" if one is enough`,
  );
}

/** Gives a range to each step that has only a start, as "0/15" has in Quartz. */
function withRanges(field: string, [first, last]: readonly [number, number] = [0, 0]): string {
  return field.replaceAll(
    /(?<=^\+?|,)(\w*)\//g,
    (_step, start: string) => `${start === "" ? first : start}-${last}/`,
  );
}

function refusalOf(cron: string, advice: string): RangeError {
  return new RangeError(`${outOfRange("cron", "a pattern with one meaning", cron).message}: ${advice}`);
}
