/*
 * Turns what a person has typed for the fields of an index into a range: a value, `LOW..HIGH`, or `BEGINNING*`.
 *
 * An index declares no types, and 7 may be a number or text. So each possible reading is tried on the index, and the page says which it took.
 */
import { folded, type IndexValue } from "@holdfast/collection";
import { utf8 } from "@holdfast/environment";
import { hasTemporal, temporalOf } from "@holdfast/values";
import { typedBytes } from "./stored-text.ts";
import type { Index } from "./view.ts";

type Value = IndexValue | null;

/**
 * The least and the greatest index value that a typed search term stands for. They differ for a term such as a date,
 * which covers a whole day.
 */
type Ends = readonly [Value, Value | undefined];

interface Range {
  readonly prefix?: readonly Value[];
  readonly from?: Value;
  readonly to?: Value | undefined;
  readonly startsWith?: string;
}

interface ValueType {
  readonly name: string;
  readonly all: Ends;
  readonly parse: (word: string) => Ends | undefined;
}

interface Reading {
  readonly type: ValueType;
  readonly range: Range;
}

interface Term {
  readonly field: string;
  readonly text: string;
  readonly ignoreCase?: boolean | undefined;
  readonly nulls?: boolean | undefined;
}

/** True if the index has an entry in the range. */
type Probe = (range: Range) => Promise<boolean>;

const TEXT: ValueType = { name: "text", all: ["", undefined], parse: (word) => only(textOf(word)) };

/** The search word null. Only a field with the option `nulls` can have that value, and it cannot be the bound of a range. */
const NULL: Reading = {
  type: { name: "null", all: [null, null], parse: () => undefined },
  range: { from: null, to: null },
};

/** For each plain type of Temporal: its name on the page, its least and its greatest value, and its part of an ISO text. */
const PLAIN_TYPES = [
  ["PlainDate", "plain date", "-271821-04-19", "+275760-09-13", 0, 10],
  [
    "PlainDateTime",
    "plain date and time",
    "-271821-04-19T00:00:00.000000001",
    "+275760-09-13T23:59:59.999999999",
    0,
    29,
  ],
  ["PlainYearMonth", "plain month", "-271821-04", "+275760-09", 0, 7],
  ["PlainTime", "plain time", "00:00:00", "23:59:59.999999999", 11, 29],
] as const;

/** The types in the order in which they are tried. Text is last, because the user can force it with quotes. */
const TYPES: readonly ValueType[] = [
  { name: "number", all: [-Infinity, Infinity], parse: parseNumber },
  {
    name: "boolean",
    all: [false, true],
    parse: (word) => (/^(?:true|false)$/.test(word) ? only(word === "true") : undefined),
  },
  { name: "date", all: [new Date(-8.64e15), new Date(8.64e15)], parse: parseDate },
  ...(hasTemporal() ? PLAIN_TYPES.map(plainTypeOf) : []),
  TEXT,
];

const QUOTED = /^(?:"[^"]*"|'[^']*')$/;
const SPAN = /^("[^"]*" *|'[^']*' *|[^"']*?)\.\.(.*)$/;
/** Text that begins with a word lies between that word and the word with this character after it. */
const LAST = "\u{10FFFF}";
const DATE = /^(\d{4}(?:-\d\d(?:-\d\d(?:[T ]\d\d:\d\d(?::\d\d(?:\.\d{3})?)?)?)?)?)(?:Z| UTC)?$/;

/** A sentence for the web page that says which records an index contains, in which order, and with which further fields. */
export function contentsOf({ fields, fieldOptions = [], include, where = {} }: Index): string {
  const conditions = [
    ...Object.entries(where).map(([path, value]) => `${path} is ${literal(value)}`),
    ...fields.filter((_, at) => fieldOptions[at]?.nulls !== true).map((field) => `${field} has a value`),
  ];
  const order = fields.map((field, at) => {
    const { ignoreCase, descending } = fieldOptions[at] ?? {};
    return `${field}${ignoreCase === true ? " in any case" : ""}${descending === true ? " from high to low" : ""}`;
  });
  const each = fields.find((_, at) => fieldOptions[at]?.each === true);
  return [
    `This index holds ${conditions.length === 0 ? "all records" : `the records in which ${conditions.join(" and ")}`}.`,
    `It is sorted by ${order.join(", then by ")}.`,
    ...(each === undefined ? [] : [`A record comes once for each element of ${each}.`]),
    ...(include === undefined ? [] : [`Its entries also carry ${include.join(", ")}.`]),
  ].join(" ");
}

/** @throws RangeError for a search that the index cannot answer. */
export async function searchOf(
  terms: readonly Term[],
  has: Probe,
): Promise<{ readonly range: Range; readonly notes: string[] }> {
  const given = terms.slice(0, terms.findLastIndex(({ text }) => text !== "") + 1);
  const [prefix, notes]: [Value[], string[]] = [[], []];
  for (const term of given) {
    const { range, note } = await choose(term, (probe) => has({ ...probe, prefix }), term === given.at(-1));
    notes.push(note);
    if (term === given.at(-1)) return { range: { ...range, prefix }, notes };
    if (term.text === "" || !isExact(range))
      throw new RangeError(
        `The index is sorted by ${term.field} first: give it one exact value to search the fields after it.`,
      );
    prefix.push(range.from);
  }
  return { range: {}, notes };
}

async function choose(
  term: Term,
  has: Probe,
  isLast: boolean,
): Promise<{ readonly range: Range; readonly note: string }> {
  const { field, text, nulls } = term;
  const readings = nulls === true && text === "null" ? [NULL] : [];
  for (const reading of readingsOf(text)) {
    // A field before the last needs one exact value, which a day may be.
    const isPlain =
      reading.type !== TEXT || (!isLast && isExact(reading.range) && (await has(reading.range)));
    readings.push(isPlain ? reading : { type: TEXT, range: await withDates(reading.range, text, has) });
  }
  const [match, ...others] = await filter(readings, ({ range }) => !isSwapped(range, term) && has(range));
  if (match !== undefined) {
    const also = others.map(
      ({ type }) =>
        ` Other records match as ${type.name}: ${type === TEXT ? "put the value in quotes" : "add a month"} to see them.`,
    );
    return {
      range: match.range,
      note:
        sentenceOf(field, match) + also.join("") + (isExact(match.range) ? "" : await adviceOf(match, has)),
    };
  }
  const held = await filter(TYPES, ({ all: [from, to] }) => has({ from, to }));
  const reading = readings.find(({ type }) => type === NULL.type || held.length === 0 || held.includes(type));
  if (reading !== undefined && isSwapped(reading.range, term))
    throw new RangeError(`Write the low end of ${field} first.`);
  if (reading !== undefined)
    return { range: reading.range, note: sentenceOf(field, reading) + (await adviceOf(reading, has)) };
  throw new RangeError(
    `The values of ${field} have the type ${held.map(({ name }) => name).join(" or ")}, and ${text} does not.`,
  );
}

function readingsOf(text: string): Reading[] {
  if (text.endsWith("*")) return [{ type: TEXT, range: { startsWith: textOf(text.slice(0, -1)) } }];
  return TYPES.flatMap((type) => {
    const [first, final] = wordsOf(text).map((word) => (word === "" ? type.all : type.parse(word)));
    return first === undefined || final === undefined
      ? []
      : [{ type, range: { from: first[0], to: final[1] } }];
  });
}

function wordsOf(text: string): readonly [low: string, high: string] {
  const [, low = text, high = text] = SPAN.exec(text) ?? [];
  return [low.trim(), high.trim()];
}

/** Programs often store dates as ISO text. An end that is a date then stands for its whole period, as it does among dates. */
async function withDates(range: Range, text: string, has: Probe): Promise<Range> {
  const [low, high] = wordsOf(text);
  const [first, final] = [await storedBeginning(low, has), await storedBeginning(high, has)];
  // A year or a month alone is text too, and sorts before its days.
  const from = first?.replace(/-$/, "");
  return { ...range, ...(from !== undefined && { from }), ...(final !== undefined && { to: final + LAST }) };
}

/** How the stored texts within this date begin. Undefined if the word is no date, or the index has no such text. */
async function storedBeginning(word: string, has: Probe): Promise<string | undefined> {
  const given = DATE.exec(word)?.[1];
  if (given === undefined) return undefined;
  if (given.length <= "0000-00".length)
    return (await has({ startsWith: `${given}-` })) ? `${given}-` : undefined;
  const [day, time = ""] = given.split(/[T ]/);
  for (const between of ["T", " "])
    if (await has({ startsWith: day + between })) return time === "" ? day : day + between + time;
  return undefined;
}

/** Tells of the texts that a person may expect, but that lie beyond the high end. */
async function adviceOf({ range }: Reading, has: Probe): Promise<string> {
  const { to } = range;
  if (typeof to !== "string" || to.endsWith(LAST) || !(await has({ from: `${to}\u0001`, to: to + LAST })))
    return "";
  return ` Longer texts that begin with ${literal(to)} are left out: ${to}* finds them.`;
}

function sentenceOf(field: string, { type, range }: Reading): string {
  const { from, to, startsWith } = range;
  if (startsWith !== undefined) return `${field} begins with ${literal(startsWith)}.`;
  if (typeof to === "string" && to.endsWith(LAST)) {
    const end = to.slice(0, -LAST.length).replace(/-$/, "");
    const period = from === end ? "within" : `${from === "" ? "" : `from ${literal(from)} `}up to the end of`;
    return `${field} is text with a date ${period} ${literal(end)}, as it is written.`;
  }
  if (from === null) return `${field} is ${literal(from)}.`;
  if (isExact(range)) return `${field} is the ${type.name} ${literal(from)}.`;
  return `${field} is a ${type.name}${from === type.all[0] ? "" : ` from ${literal(from)}`}${to === type.all[1] ? "" : ` up to ${literal(to)}`}.`;
}

function literal(value: Value | undefined): string {
  if (value === null) return "null or missing";
  if (value instanceof Date) return value.toISOString();
  // The end of a period is shown to the millisecond.
  if (typeof value === "object") return JSON.stringify(value).replaceAll(/"|(?<=\.\d{3})\d+/g, "");
  return typeof value === "string" ? `"${value}"` : String(value);
}

function isExact(range: Range): range is Range & { readonly from: Value } {
  const { from, to } = range;
  return (
    from !== undefined &&
    (typeof from === "object" && typeof to === "object"
      ? JSON.stringify(from) === JSON.stringify(to)
      : from === to)
  );
}

function isSwapped({ from = null, to = null }: Range, { ignoreCase }: Term): boolean {
  const sorted = (text: string): Buffer =>
    Buffer.from(utf8.encode(ignoreCase === true ? folded(text) : text));
  if (typeof from === "string" && typeof to === "string") return sorted(from).compare(sorted(to)) > 0;
  if (from === null || to === null) return false;
  if (typeof from !== "object") return typeof to !== "object" && from > to;
  // Values of Temporal refuse the operator, and the high end of dates may be an instant.
  if (from instanceof Date) return from > new Date(literal(to));
  return Reflect.get(from.constructor, "compare")(from, to) > 0;
}

function textOf(word: string): string {
  return typedBytes(QUOTED.test(word) ? word.slice(1, -1) : word).toString();
}

function parseNumber(word: string): Ends | undefined {
  // An index sorts bigints among the numbers, and a bigint loses no digits.
  if (/^-?\d+n?$/.test(word)) return only(BigInt(word.replace("n", "")));
  return Number.isNaN(Number(word)) ? undefined : only(Number(word));
}

function parseDate(word: string): Ends | undefined {
  const [first, final] = periodOf(word) ?? [];
  if (first === undefined || final === undefined) return undefined;
  const isExactly = first === final || !hasTemporal();
  return [
    new Date(`${first}Z`),
    isExactly ? new Date(`${final.slice(0, 23)}Z`) : timeOf("Instant", `${final}Z`),
  ];
}

function plainTypeOf([kind, name, least, greatest, start, end]: (typeof PLAIN_TYPES)[number]): ValueType {
  const partOf = (iso: string): Value =>
    timeOf(kind, iso.replace(/\.000$|(?<=\.\d+)0+$/, "").slice(start, end));
  return {
    name,
    all: [timeOf(kind, least), timeOf(kind, greatest)],
    parse(word) {
      const period = word.length > end ? undefined : periodOf(start === 0 ? word : `2000-01-01 ${word}`);
      return period && [partOf(period[0]), partOf(period[1])];
    },
  };
}

function timeOf(kind: string, text: string): Value {
  // The cast is safe: the callers name only types that an index can hold.
  return temporalOf(`Temporal.${kind}`, text) as Value;
}

/** The first and the last moment that a word stands for, as ISO text without a zone. A word with milliseconds is one moment. */
function periodOf(word: string): readonly [first: string, final: string] | undefined {
  const given = DATE.exec(word)?.[1]?.replace(" ", "T");
  if (given === undefined) return undefined;
  const completed = (rest: string): Date => new Date(given + rest.slice(given.length));
  const [first, final] = [completed("0000-01-01T00:00:00.000Z"), completed("0000-12-31T23:59:59.999Z")];
  // `Date` rolls a day such as February 30 over into the next month.
  if (Number.isNaN(first.getTime()) || !first.toISOString().startsWith(given)) return undefined;
  if (!final.toISOString().startsWith(given)) final.setUTCDate(0);
  const [low, high] = [first.toISOString().slice(0, -1), final.toISOString().slice(0, -1)];
  return [low, low === high ? high : `${high}999999`];
}

function only(value: Value): Ends {
  return [value, value];
}

async function filter<T>(all: readonly T[], test: (each: T) => Promise<boolean> | false): Promise<T[]> {
  const passed: T[] = [];
  for (const each of all) if (await test(each)) passed.push(each);
  return passed;
}
