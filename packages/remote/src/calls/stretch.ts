/* Finds the keys for one step of a deletion. Each step reads at a different point in time. */
import { hasCode } from "@holdfast/environment/internal";
import type { Entry } from "@holdfast/item-store";

/** The first items of a range. */
export interface Stretch {
  readonly first: Uint8Array;
  readonly final: Uint8Array;
  /** True if the range has no more. */
  readonly isLast: boolean;
}

/** Reads up to a limit, or until the scan expires; undefined if the range is empty. */
export async function firstStretch(
  pages: () => AsyncIterable<readonly Entry[]>,
  { itemsMax, bytesMax }: { readonly itemsMax: number; readonly bytesMax: number },
): Promise<Stretch | undefined> {
  for (;;) {
    let found: Stretch | undefined;
    let [count, bytes] = [0, 0];
    try {
      for await (const page of pages()) {
        for (const { key, value } of page) {
          if (count === itemsMax || bytes >= bytesMax) return found;
          found = { first: found === undefined ? key : found.first, final: key, isLast: false };
          count += 1;
          bytes += key.length + value.length;
        }
      }
      return found && { ...found, isLast: true };
    } catch (error) {
      if (!hasCode(error, "ERR_HOLDFAST_SCAN_EXPIRED")) throw error;
      if (found !== undefined) return found;
    }
  }
}
