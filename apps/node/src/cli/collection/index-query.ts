/* `get`, `scan` and `count` with `--index`. */
import {
  type CollectionIndex,
  type IndexInfo,
  type IndexRange,
  type IndexValue,
  isValueTypeError,
  type KeyedRecord,
  RecordReader,
} from "@holdfast/collection";
import { messageOf, utf8 } from "@holdfast/environment/internal";
import type { Entry } from "@holdfast/item-store";
import { NotFoundError, parseLimit, UsageError } from "@holdfast/text";
import { STRUCTURED, temporalOf } from "@holdfast/values";
import { shownValue } from "../commands/get.ts";
import { scanLine } from "../commands/items.ts";
import { reachOf } from "../options/common-options.ts";
import { pinnedSource } from "../options/find-moments.ts";
import { type IndexQuery as Query, target } from "../options/item-flags.ts";
import { print, writeOut } from "../output/output.ts";
import { JSON_READER } from "../output/structured-text.ts";
import { withReadAccess } from "../reach/reach.ts";
import { collectionNamed } from "../reach/with-items.ts";
import { commandStore } from "./command-store.ts";
import { outerValue } from "./record-items.ts";

/** How to type a value, by the type that the index holds. */
const FORMS: Readonly<Record<string, string>> = {
  text: `text in double quotes, as in '"7"'`,
  "a number": "a number without quotes, as in 7 or -0.5",
  "a boolean": "true or false without quotes",
  "a Date": "a date as in date:2027-01-31 or date:2027-01-31T12:00Z",
  "a Temporal.PlainDate": "it as in Temporal.PlainDate:2027-01-31",
  "a Temporal.PlainDateTime": "it as in Temporal.PlainDateTime:2027-01-31T12:00:00",
  "a Temporal.PlainTime": "it as in Temporal.PlainTime:12:00:00",
  "a Temporal.PlainYearMonth": "it as in Temporal.PlainYearMonth:2027-01",
};

interface OpenedIndex {
  readonly index: CollectionIndex;
  /** The description of the index. Undefined if the collection has no such index; a query of it then fails. */
  readonly info: IndexInfo | undefined;
}

/** A range as it was typed. */
interface TypedRange extends Pick<IndexRange, "startsWith" | "reverse"> {
  readonly prefix: readonly (IndexValue | null)[];
  readonly from: IndexValue | null | undefined;
  readonly to: IndexValue | null | undefined;
}

/** The number of lines that one write to the output has. */
const LINES_COUNT = 100;

const JSON_WORD = /^(?:true|false|-?(?:0|[1-9]\d*)(?:\.\d+)?|".*")$/s;

/** Prints the record that has these values. */
export function getByIndex(url: string, words: readonly string[], flags: Query): Promise<void> {
  const values = words.map(parseValue);
  return withIndex(url, flags, async ({ index, info }) => {
    const [record, where] = [
      await index.get(values.map((value, at) => valueIn(info, at, value))),
      target(url, flags),
    ];
    if (record === undefined)
      throw new NotFoundError(`the index "${flags.index}" of "${where.dataset}" has no such record`);
    await writeOut(shownValue(itemOf(record), { ...where, hasRecords: true }, JSON_READER));
  });
}

/** Prints records in the order of an index. As for a client, one moment decides which records they are, and their order. */
export function scanByIndex(url: string, flags: Query): Promise<void> {
  const style = {
    isJson: flags.json === true,
    keysOnly: flags.keysOnly === true,
    keyEncoding: flags.keyEncoding,
  };
  return withIndexPages(url, flags, async (pages) => {
    for await (const page of pages())
      if (!(await writeOut(page.map((item) => `${scanLine(item, style, JSON_READER)}\n`).join("")))) return;
  });
}

/** Lets `use` scan the range of an index, as often as it needs. */
export function withIndexPages<T>(
  url: string,
  flags: Query,
  use: (pages: () => AsyncIterable<readonly Entry[]>) => Promise<T>,
): Promise<T> {
  const [range, limit] = [rangeOf(flags), parseLimit(flags.limit)];
  return withIndex(url, flags, ({ index, info }) =>
    use(async function* () {
      const page: Entry[] = [];
      for await (const record of index.scan({ ...rangeIn(info, range), limit }))
        if (page.push(itemOf(record)) === LINES_COUNT) yield page.splice(0);
      yield page;
    }),
  );
}

/** Prints the number of records in a range of an index. */
export function countByIndex(url: string, flags: Query): Promise<void> {
  const [range, { dataset, isJson }] = [rangeOf(flags), target(url, flags)];
  return withIndex(url, flags, async ({ index, info }) => {
    const count = await index.count(rangeIn(info, range));
    await print(isJson, { count, dataset }, [String(count)]);
  });
}

function withIndex<T>(url: string, flags: Query, use: (opened: OpenedIndex) => Promise<T>): Promise<T> {
  const { dataset } = target(url, flags);
  return withReadAccess(url, reachOf(flags), async (access) => {
    const store = commandStore(
      access,
      await collectionNamed(access, dataset),
      await pinnedSource(access, dataset),
    );
    const records = new RecordReader(store, []);
    const info = (await records.indexes()).find(({ name }) => name === flags.index);
    return await use({ index: records.by(flags.index), info }).catch((cause: unknown) => {
      if (isValueTypeError(cause)) throw new UsageError(withTypedForm(cause.message), { cause });
      // A TypeError from the query means that the values on the command line do not fit the index's fields, so it
      // becomes a usage error.
      throw cause instanceof TypeError
        ? new UsageError(cause.message.replace(/page\(\).*/, "scan takes fewer with --equals"), { cause })
        : cause;
    });
  });
}

function rangeOf({ equals = [], prefix: startsWith, reverse, ...flags }: Query): TypedRange {
  const [from, to] = [flags.from, flags.to].map((word) =>
    word === undefined ? undefined : parseValue(word),
  );
  return { prefix: equals.map(parseValue), startsWith, from, to, reverse };
}

function rangeIn(
  info: IndexInfo | undefined,
  { prefix, from, to, ...rest }: TypedRange,
): IndexRange<readonly (IndexValue | null)[]> {
  const [low, high] = [from, to].map((bound) =>
    bound === undefined ? undefined : valueIn(info, prefix.length, bound),
  );
  return { ...rest, prefix: prefix.map((value, at) => valueIn(info, at, value)), from: low, to: high };
}

/**
 * Resolves the command-line word `null`, which was parsed as null, for the index field at position `at`. It means null
 * only if that field has the option `nulls`, and otherwise the text "null".
 */
function valueIn(info: IndexInfo | undefined, at: number, value: IndexValue | null): IndexValue | null {
  return value ?? (info?.fieldOptions?.[at]?.nulls === true ? null : "null");
}

function parseValue(word: string): IndexValue | null {
  if (word === "null") return null;
  // An index sorts bigints and numbers together, and a bigint is never rounded.
  if (/^-?[1-9]\d*$/.test(word)) return BigInt(word);
  if (word.startsWith("date:")) {
    const date = new Date(word.slice("date:".length));
    const day = /^date:(\d{4}-\d\d-\d\d)/.exec(word)?.[1];
    // `Date` rolls a day such as February 30 over into the next month.
    if (day !== undefined && !Number.isNaN(date.getTime()) && new Date(day).toJSON()?.startsWith(day)) {
      // `Date` drops the digits after the milliseconds, by which an index tells instants apart.
      const finer = /\.\d{3}(\d*[1-9])/.exec(word)?.[1];
      return finer === undefined
        ? date
        : timeOf("Temporal.Instant", date.toISOString().replace("Z", `${finer}Z`));
    }
    throw new UsageError(`"${word}" is not a date such as date:2027-01-31 or date:2027-01-31T12:00Z`);
  }
  const [type = ""] = word.split(":", 1);
  if (word !== type && type.startsWith("Temporal.") && `a ${type}` in FORMS)
    return timeOf(type, word.slice(type.length + 1));
  try {
    // The cast is safe: the pattern admits only values that an index can hold.
    return JSON_WORD.test(word) ? (JSON.parse(word) as IndexValue) : word;
  } catch (cause) {
    throw new UsageError(`${word} is in quotes, but is not a JSON string`, { cause });
  }
}

function timeOf(type: string, text: string): IndexValue {
  try {
    // The cast is safe: the callers name only types that an index can hold.
    return temporalOf(type, text) as IndexValue;
  } catch (cause) {
    const form = FORMS[`a ${type}`] ?? FORMS["a Date"];
    throw new UsageError(`"${text}" cannot be read (${messageOf(cause)}): write ${form}`, { cause });
  }
}

function itemOf({ key, value }: KeyedRecord): Entry {
  return { key: Buffer.from(utf8.encode(key)), value: outerValue(Buffer.from(STRUCTURED.encode(value))) };
}

/** Replaces the library's advice to convert a value with advice on how to write it on the command line. */
function withTypedForm(message: string): string {
  return message.replace(
    /holds (text|a [\w.]+): convert the \w+$/,
    (_, held: string) => `holds ${held}: write ${FORMS[held]}`,
  );
}
