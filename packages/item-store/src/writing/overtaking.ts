/*
 * Decides which transactions may overtake one that waits for space.
 *
 * A transaction holds the locks of all that it reads and writes. Two without a common lock therefore commute, and may take effect in either
 * order. Under each lock the order of the queue is kept.
 */
import type { KeyRange } from "@holdfast/wire-format";
import type { HeldLocks } from "../ports/item-store-ports.ts";
import { keysOfSpan } from "../ports/span-names.ts";
import { rangeName, rangeNames } from "../keys/key-names.ts";

/** The maximum number of transactions that one search examines. The search is repeated for each group. */
const SEARCHED_MAX = 1024;

/**
 * The transactions that may overtake the first of `queue`, in order. Each is approved by `accepts`, and shares no lock
 * with an earlier one that stays queued.
 */
export function overtakers<T extends { readonly submission: { readonly locks: readonly HeldLocks[] } }>(
  queue: readonly T[],
  accepts: (queued: T) => boolean,
): T[] {
  const blocked = new Set<string>();
  const passing: T[] = [];
  for (const queued of queue.slice(0, SEARCHED_MAX)) {
    const names = queued.submission.locks.flatMap((held) =>
      [...held.keys()].flatMap(({ range }) => namesUnder(range)),
    );
    if (queued !== queue[0] && !names.some((name) => blocked.has(name)) && accepts(queued))
      passing.push(queued);
    else for (const name of names) blocked.add(name);
  }
  return passing;
}

/** The lock ranges that a lock stands for. */
function namesUnder(lock: KeyRange): readonly string[] {
  const spanned = keysOfSpan(lock);
  return spanned === undefined ? [rangeName(lock)] : rangeNames(spanned);
}
