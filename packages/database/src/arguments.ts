/* Turns the arguments of a database's calls into those of the store. */
import {
  checkBoolean,
  checkText,
  type OptionChecks,
  strictOptionsOf,
  wrongType,
} from "@holdfast/environment/internal";
import type { EncodedChange, PutOptions } from "@holdfast/item-store";
import {
  checkedLater,
  COUNT_OPTIONS,
  type CountOptions,
  type ItemLifetimeOptions,
  ITEM_LIFETIME_OPTIONS,
  SET_OPTIONS,
  type SetOptions,
  timeMsOf,
} from "./options.ts";

/** One change in a batch: a value to put, or no field `value` to delete. */
export interface ItemChange<T> extends ItemLifetimeOptions {
  readonly key: string;
  readonly value?: T;
}

const CHANGE_FIELDS: OptionChecks<ItemChange<unknown>> = {
  key: checkedLater,
  value: checkedLater,
  ...ITEM_LIFETIME_OPTIONS,
};

const INCREMENT_OPTIONS: OptionChecks<CountOptions & { readonly withLifetime?: boolean }> = {
  ...COUNT_OPTIONS,
  withLifetime: checkBoolean,
};

/** Returns the key. @throws TypeError if it is not a string. */
export function keyOf(key: string, name: string = "key"): string {
  checkText(name, key);
  return key;
}

/** A copy of the keys. */
export function keysOf(keys: readonly string[]): readonly string[] {
  if (!Array.isArray(keys)) throw wrongType("keys", "an array", keys);
  return Array.from(keys, (key: string, index) => keyOf(key, `keys[${index}]`));
}

/** The options of a put. */
export function setOptionsOf(given: SetOptions | AbortSignal | undefined): PutOptions | undefined {
  return given === undefined ? undefined : withTime(strictOptionsOf(given, SET_OPTIONS));
}

/** The options of an increment. */
export function countOptionsOf(given: CountOptions | AbortSignal | undefined): PutOptions | undefined {
  return given === undefined ? undefined : withTime(strictOptionsOf(given, COUNT_OPTIONS));
}

/** The options of an increment outside of a transaction. */
export function incrementOptionsOf(
  given: CountOptions | AbortSignal,
): PutOptions & { readonly withLifetime?: boolean } {
  return withTime(strictOptionsOf(given, INCREMENT_OPTIONS));
}

/** A copy of the changes. A variable that is undefined by mistake must not delete a key. */
export function changesOf<T>(changes: readonly ItemChange<T>[]): readonly EncodedChange<T>[] {
  if (!Array.isArray(changes)) throw wrongType("changes", "an array", changes);
  return Array.from(changes, (change: ItemChange<T>, index) => {
    const name = `changes[${index}]`;
    const own = strictOptionsOf<ItemChange<T>>(change, CHANGE_FIELDS, name);
    const key = keyOf(own.key, `${name}.key`);
    if (own.value === undefined && "value" in change)
      throw new TypeError(
        `${name}.value is undefined, which cannot be stored: omit the field to delete the key`,
      );
    return { ...withTime(own), key };
  });
}

function withTime<T extends ItemLifetimeOptions>(
  options: T,
): Omit<T, "expiresAtMs"> & { expiresAtMs: number | undefined } {
  return { ...options, expiresAtMs: timeMsOf(options.expiresAtMs) };
}
