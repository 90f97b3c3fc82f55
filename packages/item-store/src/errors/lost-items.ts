/* Attaches the items that damage has destroyed to errors, and describes them in messages. */
import { isError } from "@holdfast/environment";
import { StaleSegmentError, type Salvage } from "@holdfast/segment";
import { shownKey } from "./shown-key.ts";
import type { LostItems } from "../types/items.ts";

/** The maximum number of keys that a message lists, and the maximum characters of each. */
const NAMED_KEYS_MAX = 4;
const KEY_CHARACTERS_MAX = 80;

/** The rows that a read needed and could not get. They indicate damage only if the newest manifest still lists the segment. */
export interface LostRows {
  readonly salvage: Salvage;
  readonly items: LostItems;
}

/** Kept outside the errors, because errors are logged and sent to other processes, and a salvage holds a whole segment. */
const FOUND: WeakMap<Error, LostRows> = new WeakMap();

/** Returns a copy of a read's error with the lost rows attached. */
export function withLostRows(cause: StaleSegmentError, found: LostRows): StaleSegmentError {
  const error = new StaleSegmentError(cause.message, cause.facts, { cause });
  FOUND.set(error, found);
  return error;
}

/** The lost rows that {@link withLostRows} has attached to an error. */
export function lostRowsOf(error: unknown): LostRows | undefined {
  return isError(error) ? FOUND.get(error) : undefined;
}

/** Describes lost items, for example as `the keys "a", "b" and up to 3 unknown keys from "a" to "f"`. */
export function lostItemsText({ keys, unknownCount, from, to, isWholeRange }: LostItems): string {
  const range = `from ${from === undefined ? "the first" : shortKey(from)} to ${to === undefined ? "the last" : shortKey(to)}`;
  if (isWholeRange === true) return `any key ${range}`;
  const more = keys.length > NAMED_KEYS_MAX ? ` and ${keys.length - NAMED_KEYS_MAX} more ${range}` : "";
  const named = `the key${keys.length === 1 ? "" : "s"} ${keys.slice(0, NAMED_KEYS_MAX).map(shortKey).join(", ")}${more}`;
  const unknown = `up to ${unknownCount} unknown key${unknownCount === 1 ? "" : "s"} ${range}`;
  if (keys.length === 0) return unknownCount === 0 ? `keys ${range}` : unknown;
  return unknownCount === 0 ? named : `${named}, and ${unknown}`;
}

function shortKey(key: Uint8Array): string {
  const text = shownKey(key);
  return text.length <= KEY_CHARACTERS_MAX
    ? text
    : `${Array.from(text).slice(0, KEY_CHARACTERS_MAX).join("")}…`;
}
