/* Checks and copies the changes that a caller gives, before they travel. */
import { checkBoolean, objectWith, ownBytes, wrongType } from "@holdfast/environment/internal";
import {
  type Change,
  checkChangeFields,
  checkLifetime,
  encodeChanges,
  type LifetimeOptions,
} from "@holdfast/item-store/internal";
import { checkItem } from "../check-item.ts";
import { checkChangesCount, type SentChange, type SentLifetime } from "../messages/item-messages.ts";

/** The argument `changes` of a batch. */
export function ownChanges(changes: readonly Change[]): readonly SentChange[] {
  if (!Array.isArray(changes)) throw wrongType("changes", "an array", changes);
  checkChangesCount(changes.length);
  return encodeChanges(changes, (change: Change, index) => ownChange(`changes[${index}]`, change));
}

/** The argument `name`. */
export function ownChange(name: string, change: Change): SentChange {
  objectWith()(name, change);
  checkChangeFields(name, change);
  const key = ownBytes(`${name}.key`, change.key);
  const value = change.value === undefined ? undefined : ownBytes(`${name}.value`, change.value);
  checkItem(key, value);
  const { expiresMs, expiresAtMs, ephemeral } = change;
  if (expiresMs === undefined && expiresAtMs === undefined && ephemeral === undefined) return { key, value };
  checkLifetime(name, change);
  return { key, value, ...ownLifetime(change) };
}

/** The lifetime in checked options. An owner of items belongs to its member, and cannot travel. */
export function ownLifetime({ expiresMs, expiresAtMs, ephemeral }: LifetimeOptions): SentLifetime {
  if (ephemeral !== undefined) checkBoolean("ephemeral", ephemeral);
  return { expiresMs, expiresAtMs, ephemeral };
}
