/* Checks and copies the arguments of calls on items. */
import { ownBytes, wrongType } from "@holdfast/environment";
import type { Bytes, LifetimeOptions } from "@holdfast/item-store";
import type { AdminChange } from "../../admin/admin-protocol.ts";
import { ownLifetime } from "../../admin/own-changes.ts";
import { checkItem } from "../../check-item.ts";

/** A key. */
export function ownKey(key: Bytes, name = "key"): Uint8Array {
  const bytes = ownBytes(name, key);
  checkItem(bytes, undefined);
  return bytes;
}

/** The argument `keys`. */
export function ownKeys(keys: readonly Bytes[]): readonly Uint8Array[] {
  if (!Array.isArray(keys)) throw wrongType("keys", "an array", keys);
  return Array.from(keys, (key: Bytes, index) => ownKey(key, `keys[${index}]`));
}

/** The change that puts a value. */
export function ownPut(key: Bytes, value: Bytes, lifetime: LifetimeOptions): AdminChange {
  const change = { key: ownBytes("key", key), value: ownBytes("value", value), ...ownLifetime(lifetime) };
  checkItem(change.key, change.value);
  return change;
}

/** The change that deletes a key. */
export function ownDeletion(key: Bytes): AdminChange {
  return { key: ownKey(key), value: undefined };
}
