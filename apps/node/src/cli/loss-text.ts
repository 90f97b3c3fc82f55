/* How commands list what damage has cost. */
import { isUtf8 } from "node:buffer";
import type { DamagedObject } from "@holdfast/check";
import { type LostItems, lostItemsText, shownKey } from "@holdfast/item-store";

/** One line for each known key, and one for the others. `holders` names datasets and snapshots. */
export function lostItemLines(verb: string, holders: string, lost: LostItems): readonly string[] {
  const head = `${verb.padEnd(9)} ${holders}:`;
  return [
    ...lost.keys.map((key) => `${head} key ${shownKey(key)}`),
    ...(lost.unknownCount === 0 ? [] : [`${head} ${lostItemsText({ ...lost, keys: [] })}`]),
  ];
}

/** `"a.jpg" in store photos, bytes 0 to 65535`. */
export function objectText({ store, name, start, end }: DamagedObject): string {
  return `${JSON.stringify(name)} in store ${store}${end === undefined ? "" : `, bytes ${start} to ${end - 1}`}`;
}

/** Keys are text, or base64 with a mark, as in an export. */
export function lostItemsDocument({ keys, from, to, ...rest }: LostItems): object {
  const encoding = [...keys, from, to].every((key) => key === undefined || isUtf8(key))
    ? undefined
    : "base64";
  const textOf = (key: Uint8Array): string => Buffer.from(key).toString(encoding);
  return { ...rest, keys: keys.map(textOf), from: from && textOf(from), to: to && textOf(to), encoding };
}
