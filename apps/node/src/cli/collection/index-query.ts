/* `get`, `scan` and `count` with `--index`. */
import type { CollectionIndex, IndexRange, IndexValue, KeyedRecord, RecordPage } from "@holdfast/collection";
import { isBoundTypeError, RecordReader } from "@holdfast/collection/internal";
import { STRUCTURED } from "@holdfast/database/light";
import type { Entry } from "@holdfast/item-store";
import { NotFoundError, parseLimit, UsageError } from "@holdfast/text";
import { shownValue } from "../commands/get.ts";
import { scanLine } from "../commands/items.ts";
import { reachOf } from "../options/common-options.ts";
import { pinnedSource } from "../options/find-moments.ts";
import { type QueryOptions, target } from "../options/item-flags.ts";
import { print, printWarning, writeOut } from "../output/output.ts";
import { structuredText } from "../output/structured-text.ts";
import { withReadAccess } from "../reach/reach.ts";
import { collectionNamed } from "../reach/with-items.ts";
import { commandStore } from "./command-store.ts";
import { withPrintedWarnings, withTypedForm } from "./printed-warnings.ts";
import { outerValue } from "./record-items.ts";

type Query = QueryOptions & { readonly index: string };

/** The records of one transaction, which the member keeps in memory. */
const PAGE_COUNT = 100;

const SEVERAL_MOMENTS = `each ${PAGE_COUNT} records are read anew, so one that moves in the index meanwhile may be missed or repeated: --at reads a snapshot`;

const JSON_WORD = /^(?:true|false|-?(?:0|[1-9]\d*)(?:\.\d+)?|".*")$/s;

/** Prints the record that has these values. */
export function getByIndex(url: string, words: readonly string[], flags: Query): Promise<void> {
  const values = words.map(parseValue);
  return withIndex(url, flags, async (index) => {
    const [record, where] = [await index.get(values), target(url, flags)];
    if (record === undefined)
      throw new NotFoundError(`the index "${flags.index}" of "${where.dataset}" has no such record`);
    await writeOut(shownValue(itemOf(record), { ...where, hasRecords: true }, structuredText));
  });
}

/** Prints records in the order of an index. Each page is one moment. */
export function scanByIndex(url: string, flags: Query): Promise<void> {
  const range = rangeOf(flags);
  const style = {
    isJson: flags.json === true,
    keysOnly: flags.keysOnly === true,
    keyEncoding: flags.keyEncoding,
  };
  let leftCount = parseLimit(flags.limit) ?? Infinity;
  return withIndex(url, flags, async (index, mayChange) => {
    let hasWarned = false;
    for (let cursor: string | undefined = ""; cursor !== undefined && leftCount > 0;) {
      const page: RecordPage = await index.page({
        ...range,
        cursor,
        limit: Math.min(leftCount, PAGE_COUNT),
      });
      if (cursor !== "" && !hasWarned && mayChange()) {
        printWarning(style.isJson, SEVERAL_MOMENTS);
        hasWarned = true;
      }
      const lines = page.items.map((record) => `${scanLine(itemOf(record), style, structuredText)}\n`);
      if (!(await writeOut(lines.join("")))) return;
      [cursor, leftCount] = [page.cursor, leftCount - lines.length];
    }
  });
}

/** Prints the number of records in a range of an index. */
export function countByIndex(url: string, flags: Query): Promise<void> {
  const [range, { dataset, isJson }] = [rangeOf(flags), target(url, flags)];
  return withIndex(url, flags, async (index) => {
    const count = await index.count(range);
    await print(isJson, { count, dataset }, [String(count)]);
  });
}

function withIndex(
  url: string,
  flags: Query,
  use: (index: CollectionIndex, mayChange: () => boolean) => Promise<void>,
): Promise<void> {
  const { dataset, isJson } = target(url, flags);
  return withReadAccess(url, reachOf(flags), async (access) => {
    const store = commandStore(
      access,
      await collectionNamed(access, dataset),
      await pinnedSource(access, dataset),
    );
    const mayChange = (): boolean => !dataset.includes("@") && access.via !== "volume at rest";
    await use(new RecordReader(withPrintedWarnings(store, isJson), []).by(flags.index), mayChange).catch(
      (cause: unknown) => {
        if (isBoundTypeError(cause)) throw new UsageError(withTypedForm(cause.message), { cause });
        // The values do not fit the fields of the index.
        throw cause instanceof TypeError
          ? new UsageError(cause.message.replace(/page\(\).*/, "scan takes fewer with --equals"), { cause })
          : cause;
      },
    );
  });
}

function rangeOf({ equals = [], prefix: startsWith, reverse, ...flags }: Query): IndexRange {
  const [from, to] = [flags.from, flags.to].map((word) =>
    word === undefined ? undefined : parseValue(word),
  );
  return { prefix: equals.map(parseValue), startsWith, from, to, reverse };
}

function parseValue(word: string): IndexValue {
  // An index sorts bigints and numbers together, and a bigint is never rounded.
  if (/^-?[1-9]\d*$/.test(word)) return BigInt(word);
  if (word.startsWith("date:")) {
    const date = new Date(word.slice("date:".length));
    const day = /^date:(\d{4}-\d\d-\d\d)/.exec(word)?.[1];
    // A day that its month lacks runs over into the next month.
    if (day !== undefined && !Number.isNaN(date.getTime()) && new Date(day).toJSON()?.startsWith(day))
      return date;
    throw new UsageError(`"${word}" is not a date such as date:2027-01-31 or date:2027-01-31T12:00Z`);
  }
  try {
    // The pattern admits only values that an index can hold.
    return JSON_WORD.test(word) ? (JSON.parse(word) as IndexValue) : word;
  } catch (cause) {
    throw new UsageError(`${word} is in quotes, but is not a JSON string`, { cause });
  }
}

function itemOf({ key, value }: KeyedRecord): Entry {
  return { key: Buffer.from(key), value: outerValue(Buffer.from(STRUCTURED.encode(value))) };
}
