import { Cursor, type CursorOptions } from "./cursor.ts";
import type { Rounds } from "./rounds.ts";
import type { SharedSnapshot } from "./shared-snapshot.ts";

/** Deletions of one transaction: enough to hide the cost of its commit. */
const STEP_ENTRIES = 4096;

/** Deletes the keys that an iterator with these options would give, step by step. */
export async function clearRange(
  rounds: Rounds,
  options: CursorOptions,
  snapshot: SharedSnapshot | undefined,
): Promise<void> {
  const cursor = new Cursor(rounds, options, snapshot);
  try {
    for (let left = options.limit < 0 ? Infinity : options.limit; left > 0;) {
      const deletions = (await cursor.take(Math.min(left, STEP_ENTRIES))).map(({ key }) => ({ key }));
      const final = deletions.at(-1);
      if (final === undefined) return;
      cursor.leaveBehind(final.key);
      await rounds.write(deletions, { isAtomic: false });
      left -= deletions.length;
    }
  } finally {
    await cursor.close();
  }
}
