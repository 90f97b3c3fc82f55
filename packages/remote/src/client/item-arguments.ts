/* Copies the arguments of calls on items before they travel, and refuses those that a member would not take. */
import { checkBoolean, ownBytes, wrongType } from "@holdfast/environment/internal";
import type {
  Bytes,
  Change,
  DatasetProperties,
  ItemLifetime,
  LifetimeOptions,
  PutOptions,
} from "@holdfast/item-store";
import type { PropertyChanges } from "../calls/dataset-calls.ts";
import { checkItem } from "../check-item.ts";
import { checkChangesCount, type SentChange, type SentLifetime } from "../messages/item-messages.ts";

/** Checks a key and returns a copy. */
export function ownKey(key: Bytes, name = "key"): Uint8Array {
  const bytes = ownBytes(name, key);
  checkItem(bytes, undefined);
  return bytes;
}

/** Checks the argument `keys` and returns copies. */
export function ownKeys(keys: readonly Bytes[]): readonly Uint8Array[] {
  if (!Array.isArray(keys)) throw wrongType("keys", "an array", keys);
  return Array.from(keys, (key: Bytes, index) => ownKey(key, `keys[${index}]`));
}

/** Copies a change whose fields have been checked. */
export function ownChange(change: Change & PutOptions, valueBytesMax?: number): SentChange {
  const key = ownBytes("key", change.key);
  const value = change.value === undefined ? undefined : ownBytes("value", change.value);
  checkItem(key, value, valueBytesMax);
  return { key, value, ...ownLifetime(change), keepLifetime: change.keepLifetime || undefined };
}

/** Copies the changes of one write. */
export function ownChanges(changes: readonly Change[]): readonly SentChange[] {
  checkChangesCount(changes.length);
  return changes.map((change) => ownChange(change));
}

/** The lifetime in checked options. An owner of items belongs to its member, and cannot travel. */
export function ownLifetime({ expiresMs, expiresAtMs, ephemeral }: LifetimeOptions): SentLifetime {
  if (ephemeral !== undefined) checkBoolean("ephemeral", ephemeral);
  return { expiresMs, expiresAtMs, ephemeral };
}

/** Checked properties as they travel. */
export function sentProperties({ readOnly, placeholder, user = {} }: DatasetProperties): PropertyChanges {
  return { isReadOnly: readOnly, isPlaceholder: placeholder, user };
}

/** Converts a member's reply to the result of `lifetime`, the call that tells when an item ends. */
export function lifetimeOf({
  lifetime,
}: {
  readonly lifetime: SentLifetime | undefined;
}): ItemLifetime | undefined {
  return lifetime && { ...lifetime, ephemeral: lifetime.ephemeral === true };
}
