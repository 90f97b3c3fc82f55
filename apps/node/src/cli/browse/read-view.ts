/* Reads one page. Nothing here counts or skips items, so the size of a dataset does not matter. */
import { isLedgerName, readVolume } from "@holdfast/database";
import { utf8 } from "@holdfast/environment";
import { HttpRefusal, queueQueryOf, type QueueView, viewQueue } from "@holdfast/http";
import { type DatasetInfo, isCollection } from "@holdfast/item-store/internal";
import { QUEUES_DATASET } from "@holdfast/job-queue/internal";
import { readsOfDataset, readWork, sourceOfMember, type WorkStatus } from "@holdfast/monitoring";
import { shownEncodingOf } from "@holdfast/values";
import { Volume } from "@holdfast/volume-node";
import { readJson, readRecords } from "./read-records.ts";
import { typedBytes, typedPrefix } from "./stored-text.ts";
import { ALONE, IN_LIST, shownBeginning, shownBytes } from "./values.ts";
import {
  decodeId,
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

const QUEUES = `${QUEUES_DATASET}/`;

/**
 * Reads what one web page shows. If the query names nothing, that is the first collection, or else the dataset `main`.
 */
export async function readView({ db, signal }: Visit, query: Query): Promise<View> {
  const sources = await readVolume(db, (port) => readSources(new Volume(port), signal), signal);
  const name =
    query.store ??
    (query.queue === undefined ? query.dataset : QUEUES + query.queue) ??
    sources.find(({ kind }) => kind === "collection")?.name ??
    db.name;
  const isStore = query.store !== undefined;
  const source = sources.find((each) => each.name === name && holdsObjects(each) === isStore);
  if (source === undefined)
    return {
      sources,
      problem: new HttpRefusal(404, `There is no ${isStore ? "store" : "dataset"} "${name}".`),
    };
  let indexes: readonly Index[] = [];
  let work: readonly WorkStatus[] = [];
  try {
    if (source.kind === "queue")
      return {
        sources,
        source,
        queue: await readVolume(db, (port) => readJobs(new Volume(port), { source, query }, signal), signal),
      };
    if (source.kind !== "collection") {
      const read = isStore ? readObjects : readItems;
      return {
        sources,
        source,
        found: await readVolume(db, (port) => read(new Volume(port), { source, query }, signal), signal),
      };
    }
    const records = await db.collection(name, { anyShape: true, signal });
    if (query.json !== undefined) return { sources, json: await readJson(records, query, signal) };
    work = await readVolume(db, (port) => readWorkOf(new Volume(port), name, signal), signal);
    indexes = await records.indexes({ signal });
    return { sources, source, indexes, work, found: await readRecords(records, { indexes, query }, signal) };
  } catch (problem) {
    if (signal.aborted) throw problem;
    return { sources, source, indexes, work, problem };
  }
}

async function readSources(volume: Volume, signal: AbortSignal): Promise<Source[]> {
  const [datasets, stores] = await Promise.all([
    volume.datasetInfos({ signal }),
    volume.objectStores({ signal }),
  ]);
  // The dataset below which the datasets of all queues lie is hidden while it is an empty plain dataset.
  const hasBareParent =
    datasets.some((info) => info.name === QUEUES_DATASET && !isCollection(info)) &&
    (await isEmpty(volume, QUEUES_DATASET, signal));
  return [
    ...datasets
      .filter(({ name }) => !(hasBareParent && name === QUEUES_DATASET))
      .filter(({ name, isPlaceholder }) => !isPlaceholder && !isLedgerName(name))
      .map((info) => ({ kind: kindOf(info), name: info.name, encoding: shownEncodingOf(info.user) })),
    ...stores.map(({ name, isCache }): Source => ({ kind: isCache ? "cache" : "store", name })),
  ];
}

async function readWorkOf(volume: Volume, name: string, signal: AbortSignal): Promise<readonly WorkStatus[]> {
  const infos = (await volume.datasetInfos({ under: name, signal })).filter((info) => info.name === name);
  return (await readWork(sourceOfMember(volume, signal), infos)).work;
}

async function isEmpty(volume: Volume, name: string, signal: AbortSignal): Promise<boolean> {
  const dataset = await volume.dataset(name, { signal });
  for await (const _ of dataset.scan({ limit: 1, signal })) return false;
  return true;
}

function kindOf(info: DatasetInfo): Source["kind"] {
  if (isCollection(info)) return "collection";
  return info.name.startsWith(QUEUES) && !info.name.includes("/", QUEUES.length) ? "queue" : "dataset";
}

interface Search {
  readonly source: Source;
  readonly query: Query;
}

async function readItems(volume: Volume, { source, query }: Search, signal: AbortSignal): Promise<Found> {
  const dataset = await volume.dataset(source.name, { signal });
  const [item, cursor, reverse] = [decodeId(query.item), decodeId(query.cursor), query.reverse !== undefined];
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

function readJobs(volume: Volume, { source, query }: Search, signal: AbortSignal): Promise<QueueView> {
  return viewQueue(async (name) => readsOfDataset(await volume.dataset(name, { signal }), signal), {
    ...queueQueryOf(new URLSearchParams(Object.entries(query))),
    name: source.name.slice(QUEUES.length),
    shows: "data",
  });
}

async function readObjects(volume: Volume, { source, query }: Search, signal: AbortSignal): Promise<Found> {
  const isCache = source.kind === "cache";
  const store = await volume.objects(source.name, {
    create: false,
    signal,
    ...(isCache && { fetch: false }),
  });
  const item = decodeId(query.item)?.toString();
  const range =
    item === undefined
      ? {
          prefix: typedPrefix(query.prefix),
          after: decodeId(query.cursor)?.toString(),
          limit: PAGE_COUNT + 1,
        }
      : { prefix: item, limit: 1 };
  const rows: Row[] = [];
  for await (const { name, size, version, modifiedMs, contentType = "no content type" } of store.list({
    ...range,
    cached: true,
    signal,
  })) {
    const row = {
      key: Buffer.from(utf8.encode(name)),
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
