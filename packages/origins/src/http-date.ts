/* The three forms of a date in HTTP (RFC 9110, 5.6.7). A cache reads them in any case, and takes no zone but GMT (RFC 9111, 4.2). */
import { wallClockMs } from "@holdfast/environment/real-time";

const MONTHS = "jan feb mar apr may jun jul aug sep oct nov dec".split(" ");
const WEEKDAY = "(?:mon|tue|wed|thu|fri|sat|sun)";
const MONTH = `(?<month>${MONTHS.join("|")})`;
const TIME = String.raw`(?<hour>[01]\d|2[0-3]):(?<minute>[0-5]\d):(?<second>[0-5]\d|60)`;

const FORMS = [
  String.raw`${WEEKDAY}, (?<day>\d\d) ${MONTH} (?<year>\d{4}) ${TIME} gmt`,
  String.raw`${WEEKDAY}[a-z]*day, (?<day>\d\d)-${MONTH}-(?<year>\d\d) ${TIME} gmt`,
  String.raw`${WEEKDAY} ${MONTH} (?<day>[ \d]\d) ${TIME} (?<year>\d{4})`,
].map((form) => new RegExp(`^${form}$`));

/** Milliseconds since 1970. Undefined for any other text, and for a day that its month lacks. */
export function httpDate(field = ""): number | undefined {
  const text = field.toLowerCase();
  const parts = FORMS.map((form) => form.exec(text)?.groups).find((groups) => groups !== undefined);
  if (parts === undefined) return undefined;
  const { year = "", month = "", day, hour, minute, second } = parts;
  const date = new Date(0);
  date.setUTCFullYear(
    year.length === 2 ? fullYear(Number(year)) : Number(year),
    MONTHS.indexOf(month),
    Number(day),
  );
  if (date.getUTCDate() !== Number(day)) return undefined;
  return date.setUTCHours(Number(hour), Number(minute), Number(second));
}

/** The latest year with these last two digits that is at most 50 years ahead. */
function fullYear(digits: number): number {
  const latest = new Date(wallClockMs()).getUTCFullYear() + 50;
  return latest - ((latest - digits) % 100);
}
