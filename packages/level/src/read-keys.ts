/*
 * Reads stored keys at one moment: from the cache without a wait if all are there and no write to them is under way, otherwise in their turn.
 */
// No test runner fakes `scheduler.yield`.
import { scheduler } from "node:timers/promises";
import type { Bytes } from "@holdfast/item-store";
import type { Dataset } from "@holdfast/datasets";
import type { Calls } from "./calls.ts";
import { isFenced } from "./errors.ts";
import { canExist } from "./formats.ts";
import type { SharedSnapshot } from "./shared-snapshot.ts";

/** Cached reads between two turns of the event loop. A loop of reads must let this process answer the others. */
const READS_PER_TURN = 2048;

/** The most keys that are read without a turn of the event loop. */
const CACHED_KEYS_MAX = 65_536;

type Values = readonly (Uint8Array | undefined)[];

let readCount = 0;

/** The values of keys in their order. */
export function readKeys(
  calls: Calls,
  keys: readonly Bytes[],
  snapshot: SharedSnapshot | undefined,
): Values | Promise<Values> {
  const { connection } = calls;
  if (!keys.every(canExist)) return withoutLongKeys(calls, keys, snapshot);
  if (snapshot !== undefined) return connection.read(async () => (await snapshot.items).getMany(keys));
  const values = calls.isReadable(keys) ? cached(connection.dataset, keys) : undefined;
  if (values === undefined)
    return calls.read(keys, () => connection.read((dataset) => dataset.getMany(keys)));
  readCount += keys.length;
  if (readCount < READS_PER_TURN) return values;
  return scheduler
    .yield()
    .then(() => values)
    .finally(() => (readCount = 0));
}

async function withoutLongKeys(
  calls: Calls,
  keys: readonly Bytes[],
  snapshot: SharedSnapshot | undefined,
): Promise<Values> {
  const values = (await readKeys(calls, keys.filter(canExist), snapshot)).values();
  return keys.map((key) => (canExist(key) ? values.next().value : undefined));
}

function cached(dataset: Dataset | undefined, keys: readonly Bytes[]): Values | undefined {
  if (dataset === undefined || keys.length > CACHED_KEYS_MAX) return undefined;
  const [first] = keys;
  try {
    if (first === undefined || keys.length > 1) return dataset.tryGetMany(keys);
    // Unlike `tryGetMany`, this also answers for an item with a lifetime.
    const known = dataset.tryGet(first);
    return known && [known.value];
  } catch (error) {
    // The connection decides about a lost membership.
    if (isFenced(error)) return undefined;
    throw error;
  }
}
