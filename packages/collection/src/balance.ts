/*
 * A quick check of the indexes that needs no look-ups. It sums the hashes of the index entries that the records should
 * have, and compares that with the sum for the stored entries.
 */
import { createHash } from "node:crypto";
import type { SignalOptions } from "@holdfast/environment";
import { defer, encodeJson } from "@holdfast/environment/internal";
import { arrayMisfitOf } from "./array-paths.ts";
import { readIndexes } from "./definitions.ts";
import { entriesOf } from "./entries.ts";
import { includedIn, includedOf, ownerOf } from "./included.ts";
import { decodeRecord, ENTRIES, recordKeyOf, RECORDS } from "./layout.ts";
import type { Item, ReadAccess, Reads, BodyRunner, Subject } from "./ports.ts";
import type { CollectionCheck } from "./types.ts";

const STEP_COUNT = 1000;

/**
 * Compares the sum of the hashes of the index entries that the records should have with that of the stored entries.
 * Resolves with the numbers of records and entries if the sums agree, and otherwise with undefined. A difference does
 * not prove damage: a running index build causes one too, and so do concurrent writes if the store offers no read
 * snapshot.
 */
export async function countIfBalanced(
  store: Subject & Pick<ReadAccess, "read" | "takeReadView">,
  options: SignalOptions,
): Promise<Pick<CollectionCheck, "recordsCount" | "entriesCount"> | undefined> {
  const readView = await store.takeReadView?.(options);
  const read: BodyRunner<Reads> = (body) => (readView ?? store).read(body, options);
  using _ = defer(() => readView?.release());
  const indexes = await read(readIndexes);
  const needed = await sumOver(read, RECORDS, ({ key: itemKey, value, expiresAtMs }) => {
    const key = recordKeyOf(itemKey);
    const record = { key, value: decodeRecord(key, value) };
    return indexes.flatMap((index) =>
      [arrayMisfitOf(index, record.value) ?? entriesOf(index, record)]
        .flat()
        .map((entry) => [entry, key, expiresAtMs, includedOf(index, record.value)]),
    );
  });
  const stored = await sumOver(read, ENTRIES, ({ key, value, expiresAtMs }) => [
    [key, ownerOf(value), expiresAtMs, includedIn(value)],
  ]);
  return needed.sum === stored.sum ? { recordsCount: needed.count, entriesCount: stored.count } : undefined;
}

async function sumOver(
  read: BodyRunner<Reads>,
  prefix: string,
  summandsOf: (item: Item) => unknown[],
): Promise<{ sum: bigint; count: number }> {
  for (let total = { sum: 0n, count: 0, after: prefix }; ;) {
    const before = total;
    total = await read(async (items) => {
      let { sum, count, after } = before;
      for (const item of await items.page({ prefix, after, limit: STEP_COUNT })) {
        for (const entry of summandsOf(item))
          sum += createHash("sha256").update(encodeJson(entry)).digest().readBigUInt64LE();
        [count, after] = [count + 1, item.key];
      }
      return { sum, count, after };
    });
    if (total.count < before.count + STEP_COUNT) return total;
  }
}
