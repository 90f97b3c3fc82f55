/* Deletes the entries of indexes that no longer exist. If a process dies meanwhile, the next one that opens the collection does the rest. */
import type { SignalOptions } from "@holdfast/environment";
import { readIndexes } from "./definitions.ts";
import { ABOVE, ENTRIES, GARBAGE, ID_LENGTH, readJson } from "./layout.ts";
import type { CollectionStore, Writes } from "./ports.ts";

const STEP_COUNT = 1000;

export async function sweep(store: CollectionStore, options: SignalOptions): Promise<void> {
  const mark = await store.read((items) => readJson<string>(items, GARBAGE), options);
  if (mark === undefined) return;
  for (let position: string | undefined = ENTRIES; position !== undefined;) {
    const after: string = position;
    position = await store.transact((items) => sweepAfter(items, after), options);
    if (position !== undefined) await store.afterStep?.(0, options);
  }
  await store.transact(async (items) => {
    // If the garbage marker has changed, another index was dropped meanwhile. This sweep may have skipped that index's
    // entries, so the marker stays.
    if ((await readJson(items, GARBAGE)) === mark) items.delete(GARBAGE);
  }, options);
}

/**
 * Deletes one batch of the entries of dropped indexes, after the key `after`. Resolves with the key after which to go
 * on, or undefined at the end.
 */
async function sweepAfter(items: Writes, after: string): Promise<string | undefined> {
  const definedPrefixes = new Set((await readIndexes(items)).map(({ id }) => ENTRIES + id));
  let last: string | undefined;
  for await (const { key } of items.scan({ prefix: ENTRIES, after, limit: STEP_COUNT })) {
    const base = key.slice(0, ENTRIES.length + ID_LENGTH);
    if (definedPrefixes.has(base)) return base + ABOVE;
    items.delete(key);
    last = key;
  }
  return last;
}
