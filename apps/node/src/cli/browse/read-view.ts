/* Reads one page. Nothing here counts or skips items, so the size of a dataset does not matter. */
import { isBoundTypeError } from "@holdfast/collection/internal";
import { isUtf8 } from "node:buffer";
import type { Collection } from "@holdfast/database";
import { isLedgerName, readVolume } from "@holdfast/database/internal";
import { HttpRefusal } from "@holdfast/http/internal";
import { type DatasetInfo, isCollection } from "@holdfast/item-store/internal";
import { QUEUES_DATASET } from "@holdfast/job-queue/internal";
import type { Volume } from "@holdfast/volume-node";
import { ENCODING_PROPERTY } from "@holdfast/volume-node/light";
import { searchOf } from "./index-search.ts";
import { typedBytes } from "./stored-text.ts";
import { ALONE, IN_LIST, shownBeginning, shownBytes, shownRecord } from "./values.ts";
import {
  type Found,
  holdsObjects,
  idOf,
  type Index,
  PAGE_COUNT,
  type Query,
  type Row,
  type Source,
  type View,
  type Visit,
} from "./view.ts";

/** A page of a dataset ends early once its values are this large. */
const PAGE_BYTES_MAX = 16 << 20;

/** Without a name in the query, it shows the first collection, or else `main`. */
export async function readView({ db, signal }: Visit, query: Query): Promise<View> {
  const sources = await readVolume(db, (volume) => readSources(volume, signal), signal);
  const name =
    query.store ?? query.dataset ?? sources.find(({ kind }) => kind === "collection")?.name ?? db.name;
  const isStore = query.store !== undefined;
  const source = sources.find((each) => each.name === name && holdsObjects(each) === isStore);
  if (source === undefined)
    return {
      sources,
      problem: new HttpRefusal(404, `There is no ${isStore ? "store" : "dataset"} "${name}".`),
    };
  let indexes: readonly Index[] = [];
  try {
    if (source.kind !== "collection") {
      const read = isStore ? readObjects : readItems;
      return {
        sources,
        source,
        found: await readVolume(db, (volume) => read(volume, { source, query }, signal), signal),
      };
    }
    const records = await db.collection(name, { signal });
    indexes = await records.indexes({ signal });
    return { sources, source, indexes, found: await readRecords(records, { indexes, query }, signal) };
  } catch (problem) {
    if (signal.aborted) throw problem;
    return { sources, source, indexes, problem };
  }
}

async function readSources(volume: Volume, signal: AbortSignal): Promise<Source[]> {
  const [datasets, stores] = await Promise.all([
    volume.datasetInfos({ signal }),
    volume.objectStores({ signal }),
  ]);
  // The parent of the queues is listed only if a program has stored something in it.
  const hasBareParent =
    datasets.some((info) => info.name === QUEUES_DATASET && !isCollection(info)) &&
    (await isEmpty(volume, QUEUES_DATASET, signal));
  return [
    ...datasets
      .filter(({ name }) => !(hasBareParent && name === QUEUES_DATASET))
      .filter(({ name, isPlaceholder }) => !isPlaceholder && !isLedgerName(name))
      .map((info) => ({ kind: kindOf(info), name: info.name, encoding: info.user[ENCODING_PROPERTY] })),
    ...stores.map(({ name, isCache }): Source => ({ kind: isCache ? "cache" : "store", name })),
  ];
}

async function isEmpty(volume: Volume, name: string, signal: AbortSignal): Promise<boolean> {
  const dataset = await volume.dataset(name, { signal });
  for await (const _ of dataset.scan({ limit: 1, signal })) return false;
  return true;
}

function kindOf(info: DatasetInfo): Source["kind"] {
  if (isCollection(info)) return "collection";
  return info.name.startsWith(`${QUEUES_DATASET}/`) ? "queue" : "dataset";
}

interface Search {
  readonly source: Source;
  readonly query: Query;
}

async function readItems(volume: Volume, { source, query }: Search, signal: AbortSignal): Promise<Found> {
  const dataset = await volume.dataset(source.name, { signal });
  const [item, cursor, reverse] = [bytesOf(query.item), bytesOf(query.cursor), query.reverse !== undefined];
  const range =
    item === undefined
      ? {
          prefix: typedBytes(query.prefix ?? ""),
          reverse,
          ...(cursor && { [reverse ? "to" : "from"]: cursor }),
        }
      : { from: item, to: item };
  const rows: Row[] = [];
  let readBytes = 0;
  for await (const { key, value, expiresAtMs, ephemeral } of dataset.scan({
    ...range,
    limit: PAGE_COUNT + 1,
    signal,
  })) {
    if (rows.length === PAGE_COUNT || readBytes >= PAGE_BYTES_MAX) return { rows, cursor: idOf(key) };
    readBytes += value.length;
    rows.push({
      key,
      expiresAtMs,
      ephemeral,
      ...shownBytes(value, item === undefined ? IN_LIST : ALONE, source.encoding),
    });
  }
  return { rows };
}

async function readRecords(
  records: Collection,
  { indexes, query }: { readonly indexes: readonly Index[]; readonly query: Query },
  signal: AbortSignal,
): Promise<Found> {
  const item = bytesOf(query.item)?.toString();
  const foundOf = async ({ items, cursor }: Awaited<ReturnType<Collection["page"]>>): Promise<Found> => {
    const rows: Row[] = [];
    for (const { key, value } of items) {
      const lifetime = await records.lifetime(key, { signal });
      // Without one, the record has just expired or was deleted.
      if (lifetime !== undefined)
        rows.push({
          key: Buffer.from(key),
          ...lifetime,
          ...shownRecord(value, item === undefined ? IN_LIST : ALONE),
        });
    }
    return { rows, cursor };
  };
  if (item !== undefined)
    return await foundOf(await records.page({ from: item, to: item, limit: 1, signal }));
  const paging = { limit: PAGE_COUNT, cursor: query.cursor, reverse: query.reverse !== undefined, signal };
  if (query.index === undefined)
    return await foundOf(await records.page({ prefix: textPrefixOf(query), ...paging }));
  const index = indexes.find(({ name }) => name === query.index);
  if (index === undefined) throw new HttpRefusal(404, `There is no index "${query.index}".`);
  const sorted = records.by(index.name);
  const { range, notes } = await searchOf(
    index.fields.map((field, at) => ({ field, text: query[`field${at}`]?.trim() ?? "" })),
    async (probe) => {
      try {
        return (await sorted.count({ ...probe, limit: 1, signal })) > 0;
      } catch (error) {
        if (isBoundTypeError(error)) return false;
        throw error;
      }
    },
  );
  return { ...(await foundOf(await sorted.page({ ...range, ...paging }))), notes };
}

async function readObjects(volume: Volume, { source, query }: Search, signal: AbortSignal): Promise<Found> {
  const isCache = source.kind === "cache";
  const store = await volume.objects(source.name, {
    create: false,
    signal,
    ...(isCache && { fetch: false }),
  });
  const item = bytesOf(query.item)?.toString();
  const range =
    item === undefined
      ? { prefix: textPrefixOf(query), after: bytesOf(query.cursor)?.toString(), limit: PAGE_COUNT + 1 }
      : { prefix: item, limit: 1 };
  const rows: Row[] = [];
  for await (const { name, size, version, modifiedMs, contentType = "no content type" } of store.list({
    ...range,
    cached: true,
    signal,
  })) {
    const row = {
      key: Buffer.from(name),
      sizeBytes: size,
      modifiedMs,
      format: contentType,
      content: false as const,
      isCut: false,
    };
    if (item === undefined || (name === item && isCache)) rows.push(row);
    else if (name === item) {
      const bytes = await store.read(name, { version, end: Math.min(size, ALONE.lengthMax), signal });
      rows.push({ ...row, ...shownBeginning(bytes, size), format: contentType });
    }
  }
  const last = rows.splice(PAGE_COUNT).length > 0 ? rows.at(-1) : undefined;
  const notes = isCache
    ? [
        "Only the objects that the cache holds are listed. Their content is not shown, because a read may fetch from the origin.",
      ]
    : [];
  return { rows, cursor: last && idOf(last.key), notes };
}

function textPrefixOf({ prefix = "" }: Query): string {
  const bytes = typedBytes(prefix);
  if (!isUtf8(bytes)) throw new RangeError("All keys here are text, and this prefix is not UTF-8.");
  return bytes.toString();
}

function bytesOf(id: string | undefined): Buffer | undefined {
  return id === undefined ? undefined : Buffer.from(id, "base64url");
}
