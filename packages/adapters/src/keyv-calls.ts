/*
 * Checks the calls of a Keyv from `createKeyv` before Keyv sees them.
 *
 * Keyv serializes a value before it calls its store: a promise turns into {}, and the copies of long or many values fill the JavaScript heap.
 */
import { types } from "node:util";
import { settling } from "@holdfast/environment/internal";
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
const DUE_BYTES = IS_KEYV_5 ? { call: 3000, key: 0, byte: 1 } : { call: 3500, key: 600, byte: 3 };

/** A deeper value is not measured. It is probably circular. */
const DEPTH_MAX = 64;

/** Returns a function that wraps the methods of a new Keyv, so that they refuse what would exhaust the heap. */
export function checksOf(keyv: Keyv): (name: string, method: Method) => Method {
  const serializerOf = (): unknown => Reflect.get(keyv, IS_KEYV_5 ? "serialize" : "serialization");
  const firstSerializer = serializerOf();
  // A hook, a compression or another serializer may store something else than the value.
  const bytesOf = (value: unknown): number =>
    hasHooks(keyv) || keyv.compression !== undefined || serializerOf() !== firstSerializer
      ? 0
      : leastBytesOf(value);

  return (name, method) =>
    function checked(...words): Promise<unknown> {
      const [first, value] = words;
      const isSet = name.startsWith("set");
      let dueBytes = DUE_BYTES.call;
      if (Array.isArray(first) && isSet) {
        const sizes = first.map((entry) => bytesOf(Reflect.get(Object(entry), "value")));
        if (sizes.some(isTooLong))
          return withRefusals(keyv, sizes, checked(first.filter((_, index) => !isTooLong(sizes[index]))));
        dueBytes += sizes.reduce((sum, bytes) => sum + DUE_BYTES.call + DUE_BYTES.byte * bytes, 0);
      } else if (Array.isArray(first)) dueBytes += DUE_BYTES.key * first.length;
      else if (isSet) {
        const bytes = bytesOf(value);
        if (isTooLong(bytes)) return refuse(keyv, bytes);
        dueBytes += DUE_BYTES.byte * bytes;
      }
      const call = (): Promise<unknown> => {
        if (isSet) checkAwaited("value", value);
        return method(...words);
      };
      return pendingCalls.throughFramework(dueBytes, () => settling(call));
    };
}

function hasHooks({ hooks }: Keyv): boolean {
  // The cast is needed because the types are those of Keyv 6.
  return (IS_KEYV_5 ? (hooks as unknown as { readonly handlers: typeof hooks }).handlers : hooks).size > 0;
}

function isTooLong(bytes = 0): boolean {
  return bytes > LONG_VALUE_BYTES_MAX;
}

/** Reports a value that is too long as Keyv reports the failure of its store. */
async function refuse(keyv: Keyv, bytes: number): Promise<boolean> {
  const error = new ValueTooLongError(bytes, LONG_VALUE_BYTES_MAX, "this part of the entry");
  keyv.emit("error", error);
  if (IS_KEYV_5 && Reflect.get(keyv, "throwOnErrors")) throw error;
  return false;
}

/** The results of a `setMany` with values of these sizes. `others` has the results of those that are not too long. */
async function withRefusals(
  keyv: Keyv,
  sizes: readonly number[],
  others: Promise<unknown>,
): Promise<unknown> {
  // Keyv answers with a boolean for each entry.
  const results = ((await others) as readonly boolean[]).values();
  return await Promise.all(
    sizes.map(async (bytes) => (isTooLong(bytes) ? await refuse(keyv, bytes) : results.next().value)),
  );
}

/** A lower bound for the length of a serialized value. */
function leastBytesOf(value: unknown): number {
  try {
    return lengthOf(value, DEPTH_MAX) || 0;
  } catch {
    // A getter has thrown. Keyv meets that error too, and reports it by its own rules.
    return 0;
  }
}

/** NaN for a value that is too deep. It stops counting above the limit for values. */
function lengthOf(value: unknown, depthMax: number): number {
  if (typeof value === "string" || types.isTypedArray(value)) return value.length + 2;
  if (value === null || typeof value === "number" || typeof value === "boolean") return String(value).length;
  if (typeof value !== "object" || "toJSON" in value) return 0;
  if (depthMax === 0) return NaN;
  let bytes = 1;
  for (const [name, part] of Array.isArray(value) ? value.entries() : Object.entries(value)) {
    const partBytes = lengthOf(part, depthMax - 1);
    if (partBytes !== 0) bytes += partBytes + (typeof name === "string" ? name.length + 4 : 1);
    if (!(bytes <= LONG_VALUE_BYTES_MAX)) break;
  }
  return bytes;
}
