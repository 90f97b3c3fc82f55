/*
 * The keys of the load of transactions. A key is written "0/a12p": the dataset, then the key in it, which is a first byte, a room, a shelf
 * and a slot.
 *
 * A room has three shelves in the first dataset and one in the second. The middle one holds the bulk, so a scan of a room has items
 * before it and behind it. Each shelf lies in another lock range, except in the layout "split": a call that needs two served ranges would
 * end every split.
 */
import type { KeySpan } from "../judge/item-model.ts";
import type { TransactionsConfig } from "../plan/transactions-config.ts";

/** The keys that the clients of one member mostly keep to. */
export interface Room {
  /** The prefixes of the shelves for small items. */
  readonly shelves: readonly string[];
  /** The keys of the large items. */
  readonly bulk: readonly string[];
  /** Its shelves in the first dataset. */
  readonly span: KeySpan;
}

/** The datasets, by the first character of a key. */
export const DATASET_NAMES: readonly string[] = ["stock", "orders"];

/** Few, so that calls meet. */
const SLOTS = ["p", "q", "r", "s"];
const COUNTER_SLOT = "n";
const SHELVES_PER_ROOM = 3;

/** Behind every character of a key. */
const LAST = "~";

/** The room with this number. */
export function roomOf(index: number, { layout, bulkCount }: TransactionsConfig): Room {
  const firstByteOf = (place: number): number =>
    ({ cached: index * SHELVES_PER_ROOM + place, served: place, split: 0 })[layout];
  const shelf = (place: number): string => `0/${letterOf(firstByteOf(place))}${index}${place}`;
  return {
    shelves: [shelf(0), shelf(2), `1/${letterOf(index)}${index}0`],
    bulk: Array.from({ length: index === 0 ? bulkCount : 0 }, (_, slot) => `${shelf(1)}${letterOf(slot)}`),
    span: { first: shelf(0), final: `${shelf(2)}${LAST}` },
  };
}

/** The keys of a shelf, without its counter. */
export function keysOn(shelf: string): readonly string[] {
  return SLOTS.map((slot) => `${shelf}${slot}`);
}

export function counterOn(shelf: string): string {
  return `${shelf}${COUNTER_SLOT}`;
}

/** All keys with this prefix. */
export function spanOf(prefix: string): KeySpan {
  return { first: prefix, final: `${prefix}${LAST}` };
}

/** The number of a key's dataset, and the key in it. */
export function splitKey(key: string): { readonly dataset: number; readonly name: string } {
  return { dataset: Number(key[0]), name: key.slice(2) };
}

function letterOf(index: number): string {
  return String.fromCharCode("a".charCodeAt(0) + index);
}
