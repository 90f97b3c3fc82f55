/* Turns a program's value into the record to store. */
import { sealedBytes, type MaybePromise, wrongType } from "@holdfast/environment/internal";
import { checkAwaited, kindOf } from "@holdfast/item-store/internal";
import type { Subject } from "./ports.ts";
import type { Unknown } from "./unknown-fields.ts";

/** A record as bytes and as a value. The value equals the decoded bytes, so the indexes see exactly what readers will. */
export interface Packed {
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
export function packedOf({ codec }: Subject, value: unknown): Packed {
  checkAwaited("the record", value);
  if (!hasFields(value)) throw wrongType("a record", "an object with fields", value);
  const { encoded, copy } = codec.encodeWithCopy?.(value) ?? { encoded: codec.encode(value) };
  const bytes = sealedBytes("value", encoded);
  return { bytes, value: copy ?? codec.decode(bytes) };
}

/** Calls the function of an update or a migration with a copy of a record, which it may change. */
export async function returnedBy(change: (copy: never) => unknown, copy: unknown): Promise<unknown> {
  // The cast relies on the program, which declares the type of its records.
  const returned: unknown = await change(copy as never);
  if (returned === undefined)
    throw new TypeError("the function has returned undefined: it must return the new record");
  return returned;
}

/** True for an object that is no array, date, map or the like. */
function hasFields(value: unknown): boolean {
  return typeof value === "object" && value !== null && kindOf(value) === "Object";
}
