/*
 * Converts between the values of users and those of the store, which may begin with a lifetime.
 */
import {
  hasLifetime,
  type Lifetime,
  LIFETIME_BYTES,
  readLifetime,
  withLifetime,
} from "@holdfast/segment/internal";
import type { ScanItem } from "../types/items.ts";
import { userKeyBytes } from "../keys/user-key.ts";
import type { EntryLifetime } from "../types/lifetimes.ts";

const PERMANENT: Lifetime = { endMs: Infinity, owner: undefined };

/** The value as it is stored. A permanent value gets a header only if it would be mistaken for one (Z1). */
export function storedValueOf(value: Uint8Array, lifetime: Lifetime | undefined): Uint8Array {
  if (lifetime !== undefined) return withLifetime(value, lifetime);
  return hasLifetime(value) ? withLifetime(value, PERMANENT) : value;
}

/** The user's part of a stored value, as a view, whether or not the item has ended. */
export function userValueOf(stored: Uint8Array): Uint8Array {
  return hasLifetime(stored) ? stored.subarray(LIFETIME_BYTES) : stored;
}

/** Converts a stored item to the entry that users see. The value is a view, not a copy. */
export function storedEntryOf({ key, value }: ScanItem): ScanItem & EntryLifetime {
  return hasLifetime(value) ? entryWith(userKeyBytes(key), value) : { key: userKeyBytes(key), value };
}

/** Builds an entry from a user's key, and a stored value that begins with a lifetime. */
export function entryWith(key: Uint8Array, stored: Uint8Array): ScanItem & EntryLifetime {
  return { key, value: userValueOf(stored), ...fieldsOf(readLifetime(stored)) };
}

/** The fields with which an entry shows a lifetime. */
export function fieldsOf({ endMs, owner }: Lifetime): EntryLifetime {
  if (owner === undefined) return endMs === Infinity ? {} : { expiresAtMs: endMs };
  return endMs === Infinity ? { ephemeral: true } : { expiresAtMs: endMs, ephemeral: true };
}
