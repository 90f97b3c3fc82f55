import { PAGE_ITEMS_MAX } from "../limits.ts";
import type { Values } from "../messages/item-messages.ts";

/** Asks until all keys have their values. */
export async function askValues(
  keys: readonly Uint8Array[],
  ask: (keys: readonly Uint8Array[]) => Promise<Values>,
): Promise<(Uint8Array | undefined)[]> {
  const all: (Uint8Array | undefined)[] = [];
  while (all.length < keys.length)
    all.push(...(await ask(keys.slice(all.length, all.length + PAGE_ITEMS_MAX))).values);
  return all;
}
