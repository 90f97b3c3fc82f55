/*
 * A value of Temporal as the name of its type and a text, which give back an equal value.
 *
 * Some builds of Node.js lack Temporal, and a program may install a polyfill at any time. So values are known by their tags, and the
 * global is looked up at each use.
 */
import { kindOf } from "@holdfast/datasets/internal";

/** What all types of Temporal have. */
interface TemporalValue {
  toJSON(): string;
}

interface ZonedDateTime extends TemporalValue {
  readonly offset: string;
}

type Fractions = Readonly<Record<(typeof FRACTIONS)[number], number>>;

interface Duration extends TemporalValue, Fractions {
  with(parts: object): Duration;
}

interface TemporalClass {
  from(text: string, options?: { readonly offset: "use" }): TemporalValue;
}

const PREFIX = "Temporal.";
const [INSTANT, ZONED, DURATION] = ["Temporal.Instant", "Temporal.ZonedDateTime", "Temporal.Duration"];

const KINDS: ReadonlySet<string> = new Set([
  INSTANT,
  ZONED,
  DURATION,
  ...["Date", "DateTime", "Time", "YearMonth", "MonthDay"].map((name) => `${PREFIX}Plain${name}`),
]);

/** The text of a duration has these fields as one number: 1,500 milliseconds are "PT1.5S". */
const FRACTIONS = ["seconds", "milliseconds", "microseconds", "nanoseconds"] as const;

/** True for the tag of a type of Temporal, and for a type that {@link temporalTextOf} gives. */
export function isTemporalType(type: string): boolean {
  return KINDS.has(type) || type.startsWith(`${DURATION} `);
}

/** False if this runtime cannot make values of Temporal. */
export function hasTemporal(): boolean {
  return "Temporal" in globalThis;
}

/** The type and the text of a value of Temporal. The text is that of `toJSON`, but with the seconds of an offset that has some. */
export function temporalTextOf(value: object): [type: string, text: string] {
  // The casts are safe: the tag names the class.
  const [kind, text] = [kindOf(value), (value as TemporalValue).toJSON()];
  if (kind === ZONED) return [kind, text.replace(/[+-]\d\d:\d\d(?=\[)/, (value as ZonedDateTime).offset)];
  const fractions = kind === DURATION ? FRACTIONS.map((name) => (value as Duration)[name]) : [];
  const isBalanced = fractions.slice(1).every((count) => Math.abs(count) < 1000);
  return [isBalanced ? kind : [kind, ...fractions].join(" "), text];
}

/**
 * The inverse of {@link temporalTextOf}.
 *
 * @throws RangeError for a text that the type would change, as a `PlainDate` drops a time; TypeError if the runtime has no Temporal.
 */
export function temporalOf(type: string, text: string): object {
  if (!hasTemporal()) throw new TypeError(`it has a ${type}, and this build of Node.js has no Temporal`);
  const [kind = "", ...fractions] = type.split(" ");
  const maker: TemporalClass = Reflect.get(Reflect.get(globalThis, "Temporal"), kind.slice(PREFIX.length));
  // The stored offset keeps the instant, even if the rules of the zone have changed since.
  if (kind === ZONED) return maker.from(text, { offset: "use" });
  let value = maker.from(text);
  if (fractions.length > 0)
    value = (value as Duration).with(
      Object.fromEntries(FRACTIONS.map((name, at) => [name, Number(fractions[at])])),
    );
  if (kind !== INSTANT && value.toJSON() !== text) throw new RangeError(`the text is not that of a ${kind}`);
  return value;
}
