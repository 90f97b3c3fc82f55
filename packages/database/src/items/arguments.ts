/* Turns the arguments of a database's calls into those of the store. */
import {
  checkBoolean,
  checkText,
  knownFieldsOf,
  type OptionChecks,
  optionsOf,
  wrongType,
} from "@holdfast/environment/internal";
import { checkChangeFields, checkLifetime, hasValidEnd, isPermanent } from "@holdfast/item-store/internal";
import type { EncodedChange } from "@holdfast/datasets/internal";
import {
  checkedLater,
  COUNT_OPTIONS,
  type CountOptions,
  type ItemLifetimeOptions,
  ITEM_LIFETIME_OPTIONS,
  timeMsOf,
} from "../calls/options.ts";

/** One change in a batch: a value to put, or no field `value` to delete. */
export interface ItemChange<T> extends ItemLifetimeOptions {
  readonly key: string;
  readonly value?: T;
}

type Timed<T> = Omit<T, "expiresAtMs"> & { readonly expiresAtMs: number | undefined };

const CHANGE_FIELDS: OptionChecks<ItemChange<unknown>> = {
  key: checkedLater,
  value: checkedLater,
  ...ITEM_LIFETIME_OPTIONS,
};

/** The checks of an increment outside of a transaction. */
export const INCREMENT_OPTIONS: OptionChecks<CountOptions & { readonly withLifetime?: boolean }> = {
  ...COUNT_OPTIONS,
  withLifetime: checkBoolean,
};

/** Returns the key. @throws TypeError if it is not a string. */
export function requireKey(key: string, name: string = "key"): string {
  checkText(name, key);
  return key;
}

/** A copy of the keys. */
export function keysOf(keys: readonly string[]): readonly string[] {
  if (!Array.isArray(keys)) throw wrongType("keys", "an array", keys);
  return Array.from(keys, (key: string, index) => requireKey(key, `keys[${index}]`));
}

/** Validates the options of a write that may set a lifetime, and returns them with `expiresAtMs` as a number. */
export function timedOptionsOf<T extends CountOptions>(
  given: T | undefined,
  checks: OptionChecks<T>,
): Timed<T> | undefined {
  if (given === undefined) return undefined;
  const own = optionsOf(given, checks);
  const timed = Object.assign(own, { expiresAtMs: timeMsOf(own.expiresAtMs) });
  checkEnd("options", timed);
  return timed;
}

/**
 * Validates and copies one change of a batch. An explicit `value: undefined` is refused, so that a variable that is
 * undefined by mistake cannot delete a key.
 */
export function changeOf<T>(change: ItemChange<T>, name: string): EncodedChange<T> {
  const { key, value, expiresMs, expiresAtMs, ephemeral } = knownFieldsOf<ItemChange<T>>(
    change,
    CHANGE_FIELDS,
    name,
  );
  if (ephemeral !== undefined) checkBoolean(`${name}.ephemeral`, ephemeral);
  checkText(`${name}.key`, key);
  if (value === undefined && "value" in change)
    throw new TypeError(
      `${name}.value is undefined, which cannot be stored: omit the field to delete the key`,
    );
  const own = { key, value, expiresMs, expiresAtMs: timeMsOf(expiresAtMs), ephemeral };
  checkEnd(name, own);
  if (value === undefined && !isPermanent(own)) checkChangeFields(name, { ...own, value: undefined });
  return own;
}

function checkEnd(name: string, timed: Timed<ItemLifetimeOptions>): void {
  if (!hasValidEnd(timed))
    checkLifetime(name, { expiresMs: timed.expiresMs, expiresAtMs: timed.expiresAtMs });
}
