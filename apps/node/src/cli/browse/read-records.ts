/* Reads the records of one page: by key or by an index, and of those the ones that contain a text. */
import { folded, isValueTypeError } from "@holdfast/collection";
import type { Collection } from "@holdfast/database";
import { utf8 } from "@holdfast/environment";
import { type Content, HttpRefusal, markup } from "@holdfast/http";
import { searchOf } from "./index-search.ts";
import { tableOf } from "./record-table.ts";
import { typedBytes, typedPrefix } from "./stored-text.ts";
import { hasBytes, matchOf, shownMatch, valuesAt } from "./text-match.ts";
import { ALONE, recordJson, shownRecord } from "./values.ts";
import {
  amount,
  type Count,
  decodeId,
  type Found,
  type Index,
  PAGE_COUNT,
  type Query,
  type Row,
} from "./view.ts";

type Page = Awaited<ReturnType<Collection["page"]>>;

interface Paging {
  readonly limit: number;
  readonly cursor: string | undefined;
  readonly reverse: boolean;
}

/** The records that a key or an index selects. */
interface Selection {
  readonly page: (paging: Paging) => Promise<Page>;
  /** Counts the selected records; absent if all are selected. It gets a new handle, because it runs after the page's handle was closed. */
  readonly count?: (records: Collection, signal: AbortSignal) => Promise<number>;
  readonly notes?: readonly string[];
}

/** A text search stops after this many records or this time, and continues on the next page. */
const SEARCH_COUNT_MAX = 10_000;
const SEARCH_MS_MAX = 2000;

const LONE_PATH = "The field has no effect without a text to look for.";

/** Reads the records of a collection for one web page: a table of them, or the one record that the query names. */
export async function readRecords(
  records: Collection,
  { indexes, query }: { readonly indexes: readonly Index[]; readonly query: Query },
  signal: AbortSignal,
): Promise<Found> {
  const rowsOf = async (items: Page["items"], show: (at: number) => Partial<Row>): Promise<Row[]> => {
    const rows: Row[] = [];
    for (const [at, { key }] of items.entries()) {
      const lifetime = await records.lifetime(key, { signal });
      // A record without a lifetime has just expired or was deleted.
      if (lifetime !== undefined)
        rows.push({
          key: Buffer.from(utf8.encode(key)),
          content: false,
          isCut: false,
          ...lifetime,
          ...show(at),
        });
    }
    return rows;
  };
  if (query.item !== undefined) {
    const items = await named(records, query, signal);
    return { rows: await rowsOf(items, (at) => shownRecord(items[at]?.value, ALONE)) };
  }
  const index = indexes.find(({ name }) => name === query.index);
  if (index === undefined && query.index !== undefined)
    throw new HttpRefusal(404, `There is no index "${query.index}".`);
  if (index?.state === "building") return { rows: [], isUnbuilt: true };
  const {
    page,
    count,
    notes = [],
  } = index === undefined ? byKey(records, query, signal) : await byIndex(records, { index, query }, signal);
  const { items, matches, ...rest } = await search(page, query);
  const { columns, cells } = tableOf(
    items.map(({ value }) => value),
    [index, ...indexes].flatMap((each) => each?.fields ?? []),
  );
  // A cell may be truncated, or be scrolled out of view. So the match has a column of its own, beside the key.
  if (matches !== undefined) columns.unshift(markup`<em>match</em>`);
  for (const [at, match] of (matches ?? []).entries()) cells[at]?.unshift(match);
  const { name } = records;
  const counts: Count[] = [
    async ({ db, signal }) =>
      `${amount(await (await db.collection(name, { anyShape: true, signal })).count({ signal }))} in the collection`,
  ];
  const nouns = index?.fieldOptions?.some(({ each }) => each) === true ? ["entry", "entries"] : [];
  if (count !== undefined)
    counts.unshift(async ({ db, signal }) => {
      const found = await count(await db.collection(name, { anyShape: true, signal }), signal);
      return `${amount(found, ...nouns)} ${query.text === undefined ? "found" : "to search"}`;
    });
  const hint = query.path !== undefined && query.text === undefined ? [LONE_PATH] : [];
  const rows = await rowsOf(items, (at) => ({ cells: cells[at] ?? [] }));
  return { rows, columns, notes: [...notes, ...hint], counts, ...rest };
}

/** The complete JSON of the record whose key is in the query's `item`. */
export async function readJson(records: Collection, query: Query, signal: AbortSignal): Promise<string> {
  const [record] = await named(records, query, signal);
  if (record === undefined) throw new HttpRefusal(404, "No record has this key now.");
  return recordJson(record.key, record.value);
}

async function named(records: Collection, { item }: Query, signal: AbortSignal): Promise<Page["items"]> {
  const key = decodeId(item)?.toString() ?? "";
  return (await records.page({ from: key, to: key, limit: 1, signal })).items;
}

function byKey(records: Collection, query: Query, signal: AbortSignal): Selection {
  const prefix = typedPrefix(query.prefix);
  return {
    page: (paging) => records.page({ prefix, ...paging, signal }),
    ...(prefix !== "" && { count: (records, signal) => records.count({ prefix, signal }) }),
  };
}

async function byIndex(
  records: Collection,
  { index, query }: { readonly index: Index; readonly query: Query },
  signal: AbortSignal,
): Promise<Selection> {
  const sorted = records.by(index.name);
  const { range, notes } = await searchOf(
    index.fields.map((field, at) => ({
      field,
      text: query[`field${at}`]?.trim() ?? "",
      ...index.fieldOptions?.[at],
    })),
    async (probe) => {
      try {
        return (await sorted.count({ ...probe, limit: 1, signal })) > 0;
      } catch (error) {
        if (isValueTypeError(error)) return false;
        throw error;
      }
    },
  );
  return {
    page: (paging) => sorted.page({ ...range, ...paging, signal }),
    count: (records, signal) => records.by(index.name).count({ ...range, signal }),
    notes,
  };
}

/**
 * Reads one page, or searches for a text. A cursor exists only for the end of a whole page. So a search keeps all
 * matches of the last page that it reads, and may return more than a page of them.
 */
async function search(
  page: Selection["page"],
  query: Query,
): Promise<
  Pick<Page, "items"> &
    Pick<Found, "cursor" | "previous" | "progress"> & { readonly matches?: readonly Content[] }
> {
  const paging = { limit: PAGE_COUNT, cursor: query.cursor, reverse: query.reverse !== undefined };
  if (query.text === undefined) return await page(paging);
  const [text, endMs] = [folded(typedBytes(query.text).toString()), performance.now() + SEARCH_MS_MAX];
  const path = query.path === undefined ? undefined : typedBytes(query.path.trim()).toString();
  const items: Page["items"] = [];
  const matches: Content[] = [];
  // The cursor of a search also carries the tally of its earlier pages.
  const [first, ...counts] = query.cursor?.split(".") ?? [];
  const [searched = 0, matched = 0, withField = 0, withBytes = 0] = counts.map((count) => Number(count) || 0);
  const tally = { searched, matched, withField, withBytes };
  let cursor = first;
  do {
    const read = await page({ ...paging, cursor });
    for (const item of read.items) {
      const values = path === undefined ? [item.value, item.key] : valuesAt(item.value, path);
      const match = matchOf(values, text);
      tally.searched += 1;
      tally.withField += Number(values.length > 0);
      tally.withBytes += Number(match === undefined && hasBytes(values));
      if (match === undefined) continue;
      tally.matched += 1;
      items.push(item);
      matches.push(
        shownMatch({ ...match, names: path === undefined ? match.names : [path, ...match.names] }, text),
      );
    }
    ({ cursor } = read);
  } while (
    cursor !== undefined &&
    items.length < PAGE_COUNT &&
    tally.searched - searched < SEARCH_COUNT_MAX &&
    performance.now() < endMs
  );
  const progress = progressOf(tally, { path, isComplete: cursor === undefined });
  return { items, matches, cursor: cursor && [cursor, ...Object.values(tally)].join("."), progress };
}

/** Calls a search complete only if it has looked at all that could match. */
function progressOf(
  {
    searched,
    matched,
    withField,
    withBytes,
  }: Readonly<Record<"searched" | "matched" | "withField" | "withBytes", number>>,
  { path, isComplete }: { readonly path: string | undefined; readonly isComplete: boolean },
): string {
  const records = `${isComplete ? "" : "the first "}${amount(searched)}`;
  if (searched > 0 && withField === 0)
    return `No record has the field "${path}", in ${records} that the search has read.`;
  const found = `The search has found ${amount(matched, "match", "matches")} in ${records}`;
  if (withBytes > 0) return `${found}. It has not looked into the bytes of ${amount(withBytes)}.`;
  return `${found}${isComplete ? ", and is complete" : ""}.`;
}
