/*
 * Checks the calls of a Keyv from `createKeyv` before Keyv sees them.
 *
 * Keyv serializes a value before it calls its store: a promise turns into {}, and the copies of long or many values fill the JavaScript heap.
 */
import { types } from "node:util";
import { checkAwaited, LONG_VALUE_BYTES_MAX, ValueTooLongError } from "@holdfast/item-store/internal";
import { pendingCalls } from "@holdfast/volume-node/light";
import { Keyv } from "keyv";

/** An asynchronous method of Keyv. */
export type Method = (...words: unknown[]) => Promise<unknown>;

/** The methods of Keyv 5 and 6 that only read. */
export const READS: ReadonlySet<string> = new Set([
  "get",
  "getMany",
  "getRaw",
  "getManyRaw",
  "has",
  "hasMany",
]);

/** The methods of Keyv 5 and 6 that change entries. */
export const WRITES: ReadonlySet<string> = new Set([
  "set",
  "setMany",
  "setRaw",
  "setManyRaw",
  "delete",
  "deleteMany",
  "clear",
]);

/** Keyv 5 has this method, and Keyv 6 does not. */
export const IS_KEYV_5: boolean = "generateIterator" in Keyv.prototype;

/**
 * The heap that a call takes after its loop, in Keyv and in the store: by itself, for each further key, and for each byte of its value.
 * Keyv 6 begins to serialize only then. Measured on Node.js 26.
 */
const DUE_BYTES = IS_KEYV_5 ? { call: 2500, key: 0, byte: 1 } : { call: 3500, key: 600, byte: 3 };

/** The usual length of a serialized number or flag with its name, and of an object's own signs. */
const PART_BYTES = 16;

/** Wraps a method, so that it refuses what would exhaust the heap. */
export function checked(keyv: Keyv, name: string, method: Method): Method {
  return (...words) => {
    let dueBytes: number;
    try {
      dueBytes = dueBytesOf(name, words);
    } catch (error) {
      return error instanceof ValueTooLongError ? failed(keyv, error) : Promise.reject(error);
    }
    return pendingCalls.throughFramework(dueBytes, () => method(...words));
  };
}

function dueBytesOf(name: string, [first, value]: readonly unknown[]): number {
  const isSet = name.startsWith("set");
  if (Array.isArray(first))
    return isSet
      ? first.reduce((sum: number, entry: unknown) => sum + dueBytesOfSet(lengthOf(entry, PART_BYTES)), 0)
      : DUE_BYTES.call + DUE_BYTES.key * first.length;
  if (!isSet) return DUE_BYTES.call;
  checkAwaited("value", value);
  const usualBytes = lengthOf(value, PART_BYTES);
  const leastBytes = usualBytes > LONG_VALUE_BYTES_MAX ? lengthOf(value, 1) : 0;
  if (leastBytes > LONG_VALUE_BYTES_MAX)
    throw new ValueTooLongError(leastBytes, LONG_VALUE_BYTES_MAX, "this part of the entry");
  return dueBytesOfSet(usualBytes);
}

function dueBytesOfSet(valueBytes: number): number {
  return DUE_BYTES.call + DUE_BYTES.byte * valueBytes;
}

/** Reports the failure of a `set` as Keyv reports that of its store. */
function failed(keyv: Keyv, error: Error): Promise<boolean> {
  return Promise.try(() => {
    keyv.emit("error", error);
    if (keyv.throwOnErrors) throw error;
    return false;
  });
}

/** The length of a serialized value, if each part but texts and bytes takes `partBytes`. It stops counting above the limit for values. */
function lengthOf(value: unknown, partBytes: number): number {
  if (typeof value === "string" || types.isTypedArray(value)) return value.length;
  if (typeof value !== "object" || value === null || "toJSON" in value)
    return value === undefined ? 0 : partBytes;
  let bytes = partBytes;
  for (const part of Array.isArray(value) ? value : Object.values(value)) {
    bytes += lengthOf(part, partBytes);
    if (bytes > LONG_VALUE_BYTES_MAX) break;
  }
  return bytes;
}
