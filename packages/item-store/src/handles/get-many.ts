/*
 * Reads many keys, a bounded number at a time.
 */
import { wrongType } from "@holdfast/environment/internal";
import type { Key } from "@holdfast/wire-format";
import type { DatasetKeys } from "../keys/user-key.ts";
import type { Bytes } from "../types/items.ts";

/**
 * The maximum number of concurrent reads per call: enough to keep a disk busy, few enough that other calls do not queue
 * behind thousands.
 */
export const READS_AT_ONCE_MAX = 32;

/**
 * The values of `userKeys` in their order. All keys are checked and copied before the first read; no read starts after one has failed.
 *
 * @param get - Also receives the key as the user gave it, whose bytes may have changed since.
 */
export async function getMany(
  keys: DatasetKeys,
  userKeys: readonly Bytes[],
  get: (key: Key, given: Bytes) => Uint8Array | undefined | Promise<Uint8Array | undefined>,
): Promise<(Uint8Array | undefined)[]> {
  if (!Array.isArray(userKeys)) throw wrongType("keys", "an array", userKeys);
  const given: readonly Bytes[] = Array.from(userKeys);
  const own = given.map((key, index) => keys.key(key, `keys[${index}]`));
  const values = own.map((): Uint8Array | undefined => undefined);
  const unread = own.entries();
  let isOver = false;
  const worker = async (): Promise<void> => {
    for (const [index, key] of unread) {
      if (isOver) return;
      values[index] = await get(key, given[index] as Bytes);
    }
  };
  try {
    await Promise.all(Array.from({ length: Math.min(own.length, READS_AT_ONCE_MAX) }, worker));
    return values;
  } finally {
    isOver = true;
  }
}
