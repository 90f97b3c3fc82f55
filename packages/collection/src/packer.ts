/* Turns a program's value into the record to store. */
import { sealedBytes, type MaybePromise, wrongType } from "@holdfast/environment/internal";
import { checkAwaited, kindOf } from "@holdfast/datasets/internal";
import { type Copy, copyOf, encodeRecord } from "@holdfast/values";
import type { Subject } from "./ports.ts";
import type { Unknown } from "./unknown-fields.ts";

/** A record as bytes and as a value. The value equals the decoded bytes, so the indexes see exactly what readers will. */
export interface Packed extends Partial<Pick<Copy, "converted" | "ofNewFormat">> {
  readonly bytes: Uint8Array;
  readonly value: unknown;
  /** The fields that the validator does not know. The write must find them in the stored record. */
  readonly unknown?: Unknown | undefined;
}

/**
 * Encodes a value, and checks it with the handle's validator if there is one. It returns a promise only if the validator
 * does, and throws {@link InvalidRecordError} for a record that is refused.
 */
export type Packer = (key: string, value: unknown) => MaybePromise<Packed>;

/** Encodes a record without running a validator. */
export function packedOf({ format }: Pick<Subject, "format">, given: unknown): Packed {
  checkRecord(given);
  const copy = copyOf(given, { format });
  const { value, converted, ofNewFormat } = copy;
  return { bytes: sealedBytes("value", encodeRecord(copy)), value, converted, ofNewFormat };
}

/** What a reader would get if this record were stored. */
export function recordCopyOf(value: unknown): unknown {
  checkRecord(value);
  return copyOf(value).value;
}

/** Checks the result of the function of an update or a migration. */
export function checkReturned(returned: unknown): unknown {
  if (returned === undefined)
    throw new TypeError("the function has returned undefined: it must return the new record");
  return returned;
}

/** A record is an object, but no array, date, map or the like. */
function checkRecord(value: unknown): void {
  checkAwaited("the record", value);
  if (typeof value !== "object" || value === null || kindOf(value) !== "Object")
    throw wrongType("a record", "an object with fields", value);
}
