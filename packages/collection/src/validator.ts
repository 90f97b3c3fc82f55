/*
 * A validator only judges: a write stores the record that the program gives, or is refused.
 *
 * The validator gets a copy, as a reader would get it. Its result may not add or change a value, or readers would get a
 * record that lacks what its type promises. The fields that it leaves out are judged in the write's transaction, because
 * that needs the stored record: see `unknown-fields.ts`.
 */
import { types } from "node:util";
import type { MaybePromise } from "@holdfast/environment/internal";
import { isThenable, kindOf } from "@holdfast/datasets/internal";
import { InvalidRecordError } from "./errors.ts";
import { type Packed, packedOf, type Packer, recordCopyOf } from "./packer.ts";
import type { Subject, WriteAccess } from "./ports.ts";
import type { RecordSchema, SchemaIssue } from "./types.ts";
import { firstUnexcused, type Path, textOf, type Unknown, type UnknownPart } from "./unknown-fields.ts";

const CONVERTS = "the validator would add or change this value";
const CONVERT_FIRST =
  "a record is stored as it is given, so convert it before the write, and let the validator accept the result as it is";
const UNKNOWN = "the validator does not know this field";
const MAKE_KNOWN = "remove it, as the validator's parse does, or add it to the validator";
const GIVEN_UP = "too many elements differ from the stored ones in such fields to compare them all";

/** Where a validator's result adds or changes a value; or else the fields that it leaves out; or undefined if it is equal. */
type Difference = { readonly type: "change"; readonly path: Path } | Unknown | undefined;

/** A part of the given value, and its difference from the result. */
type Compared = Omit<UnknownPart, "unknown"> & { readonly difference: Difference };

const CHANGE: Difference = { type: "change", path: [] };

/** The packer of a handle. */
export function packerOf(
  subject: Subject & Pick<WriteAccess, "confine">,
  validator: RecordSchema | undefined,
): Packer {
  if (validator === undefined) return (_key, value) => packedOf(subject, value);
  return (key, value) => {
    const packed = packedOf(subject, value);
    const copy = recordCopyOf(packed.value);
    const judged = subject.confine(() => validator["~standard"].validate(copy));
    return whenKnown(judged, (result): Packed => {
      if (result.issues !== undefined) throw refusalOf(subject, key, result.issues);
      const found = differenceOf(packed.value, result.value);
      if (found?.type === "change")
        throw refusalOf(subject, key, [{ path: found.path, message: CONVERTS }], CONVERT_FIRST);
      return { ...packed, unknown: found };
    });
  };
}

/** @throws {@link InvalidRecordError} unless the stored record excuses all unknown fields of its new version. */
export function checkUnknown(subject: Subject, key: string, unknown: Unknown, stored: unknown): void {
  const found = firstUnexcused(unknown, stored);
  if (found === undefined) return;
  const message = found.isGivenUp ? `${UNKNOWN}, and ${GIVEN_UP}` : UNKNOWN;
  throw refusalOf(subject, key, [{ path: found.path, message }], MAKE_KNOWN);
}

function refusalOf(
  { name: collection }: Subject,
  key: string,
  issues: readonly SchemaIssue[],
  advice?: string,
): InvalidRecordError {
  const steps = Array.from(issues[0]?.path ?? [], (step) =>
    String(typeof step === "object" ? step.key : step),
  );
  return new InvalidRecordError({ collection, key, field: steps.join(".") }, issues, advice);
}

/** Calls `next` synchronously, unless `result` is a promise. The promise may be of another realm. */
function whenKnown<T, R>(result: MaybePromise<T>, next: (known: T) => R): MaybePromise<R> {
  if (!isPending(result)) return next(result);
  const later = Promise.resolve(result).then(next);
  // Prevents an unhandled rejection: a batch does not await this promise if a later record fails first.
  void Promise.allSettled([later]);
  return later;
}

function isPending<T>(value: MaybePromise<T>): value is Promise<T> {
  return isThenable(value);
}

/** Classes and the order of fields do not count, because neither is stored. A field that is undefined counts as missing. */
function differenceOf(given: unknown, result: unknown): Difference {
  if (typeof given !== "object" || given === null || typeof result !== "object" || result === null)
    return Object.is(given, result) ? undefined : CHANGE;
  const kind = kindOf(given);
  if (kind !== kindOf(result)) return CHANGE;
  if (kind === "Object") return ofObjects(given, result);
  if (Array.isArray(given) && Array.isArray(result)) return ofArrays(given, result);
  if (hasMembers(given) && hasMembers(result)) return ofMembers(given, result);
  return textOf(given) === textOf(result) ? undefined : CHANGE;
}

function ofObjects(given: object, result: object): Difference {
  const parts: Compared[] = [];
  for (const name of Object.keys(result)) {
    const own: unknown = Object.hasOwn(given, name) ? Reflect.get(given, name) : undefined;
    const difference = differenceOf(own, Reflect.get(result, name));
    if (difference !== undefined) parts.push({ step: name, name, difference });
  }
  for (const name of Object.keys(given)) {
    const own: unknown = Reflect.get(given, name);
    if (own !== undefined && !Object.prototype.propertyIsEnumerable.call(result, name))
      parts.push({ step: name, name, difference: { type: "value", text: textOf(own) } });
  }
  return summed("fields", parts);
}

function ofArrays(given: readonly unknown[], result: readonly unknown[]): Difference {
  if (given.length > result.length) return CHANGE;
  const parts: Compared[] = [];
  for (const [step, element] of result.entries()) {
    const difference = differenceOf(given[step], element);
    if (difference !== undefined) parts.push({ step, name: "", difference });
  }
  return summed("elements", parts);
}

type Members = ReadonlySet<unknown> | ReadonlyMap<unknown, unknown>;

function hasMembers(value: object): value is Members {
  return types.isSet(value) || types.isMap(value);
}

/** Compares two sets or maps. The order does not count, because an asynchronous validator fills its result as its checks end. */
function ofMembers(given: Members, result: Members): Difference {
  if (given.size !== result.size) return CHANGE;
  const isSet = types.isSet(given);
  const left = new Map(Array.from(given.entries(), ([key, value], at) => [key, { value, at }]));
  const parts: Compared[] = [];
  const take = ([key, value]: readonly [unknown, unknown]): boolean => {
    for (const own of left.has(key) ? [key] : left.keys()) {
      const { value: ownValue, at = 0 } = left.get(own) ?? {};
      const ofKey = differenceOf(own, key);
      const ofValue = isSet || ofKey?.type === "change" ? ofKey : differenceOf(ownValue, value);
      if (ofValue?.type === "change") continue;
      // If the key of a map has unknown fields, the whole entry must be stored already.
      const difference: Difference = isSet || !ofKey ? ofValue : { type: "value", text: textOf(ownValue) };
      const step = !isSet && (typeof own === "string" || typeof own === "number") ? own : at;
      if (difference !== undefined) parts.push({ step, name: isSet ? "" : textOf(own), difference });
      return left.delete(own);
    }
    return false;
  };
  return [...result.entries()].every(take) ? summed(isSet ? "elements" : "entries", parts) : CHANGE;
}

/** The first change among the parts, or else all their unknown fields. */
function summed(type: "fields" | "entries" | "elements", compared: readonly Compared[]): Difference {
  if (compared.length === 0) return undefined;
  const parts: UnknownPart[] = [];
  for (const { step, name, difference } of compared) {
    if (difference?.type === "change") return { type: "change", path: [step, ...difference.path] };
    if (difference !== undefined) parts.push({ step, name, unknown: difference });
  }
  return { type, parts };
}
