/*
 * Checks the calls of a Keyv from `createKeyv` before Keyv sees them.
 *
 * Keyv serializes a value before it calls its store: a promise turns into {}, and the copies of long or many values fill the JavaScript heap.
 */
import { types } from "node:util";
import { settling } from "@holdfast/environment/internal";
import { checkAwaited } from "@holdfast/datasets/internal";
import { LONG_VALUE_BYTES_MAX, ValueTooLongError, WEIGHTS } from "@holdfast/item-store/internal";
import { pendingCalls } from "@holdfast/memory-budget";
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

/** The weight of the calls that have been made since the last microtask. Their store sees them, and counts them, only after that. */
let earlyWeight = 0;

/** True while a call begins. Keyv 5 makes some of its calls from others, which must not count twice. */
let isCalling = false;

/** A deeper value is not measured. It is probably circular. */
const DEPTH_MAX = 64;

/** Returns a function that wraps the methods of a new Keyv, so that they refuse long values, and calls beyond the limit of pending ones. */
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
      let weight = WEIGHTS.usual;
      if (Array.isArray(first) && isSet) {
        const sizes = first.map((entry) => bytesOf(Reflect.get(Object(entry), "value")));
        if (sizes.some(isTooLong))
          return withRefusals(keyv, sizes, checked(first.filter((_, index) => !isTooLong(sizes[index]))));
        weight = sizes.reduce((sum, bytes) => sum + WEIGHTS.usual + WEIGHTS.character * bytes, 0);
      } else if (Array.isArray(first)) weight += WEIGHTS.key * first.length;
      else if (isSet) {
        const bytes = bytesOf(value);
        if (isTooLong(bytes)) return report(keyv, tooLong(bytes), false);
        weight += WEIGHTS.character * bytes;
      }
      if (isCalling) return begin(method, words, isSet);
      const refusal = pendingCalls.errorOf("keyv", undefined, weight);
      if (refusal !== undefined)
        return name === "set" || (name === "get" && !Array.isArray(first))
          ? report(keyv, refusal, isSet ? false : undefined)
          : Promise.reject(refusal);
      countEarly(weight);
      isCalling = true;
      const outcome = begin(method, words, isSet);
      isCalling = false;
      return outcome;
    };
}

function begin(method: Method, words: readonly unknown[], isSet: boolean): Promise<unknown> {
  return settling(() => {
    if (isSet) checkAwaited("value", words[1]);
    return method(...words);
  });
}

function countEarly(weight: number): void {
  if (earlyWeight === 0)
    void Promise.resolve().then(() => {
      pendingCalls.weight -= earlyWeight;
      earlyWeight = 0;
    });
  earlyWeight += weight;
  pendingCalls.weight += weight;
}

function hasHooks({ hooks }: Keyv): boolean {
  // The cast is needed because the types are those of Keyv 6.
  return (IS_KEYV_5 ? (hooks as unknown as { readonly handlers: typeof hooks }).handlers : hooks).size > 0;
}

function isTooLong(bytes = 0): boolean {
  return bytes > LONG_VALUE_BYTES_MAX;
}

function tooLong(bytes: number): Error {
  return new ValueTooLongError(bytes, LONG_VALUE_BYTES_MAX, "this part of the entry");
}

/** Reports a refusal as Keyv reports the failure of its store. */
async function report<R>(keyv: Keyv, error: unknown, result: R): Promise<R> {
  keyv.emit("error", error);
  if (IS_KEYV_5 && Reflect.get(keyv, "throwOnErrors")) throw error;
  return result;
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
    sizes.map(async (bytes) =>
      isTooLong(bytes) ? await report(keyv, tooLong(bytes), false) : results.next().value,
    ),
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
