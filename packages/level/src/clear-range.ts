import type { Change } from "@holdfast/item-store";
import type { Calls } from "./calls.ts";
import { type EntryCursorOptions, EntryCursor } from "./entry-cursor.ts";
import type { SharedSnapshot } from "./shared-snapshot.ts";

/** Deletions of one transaction: enough to hide the cost of its commit. */
const STEP_ENTRIES = 4096;

/** Names of bounds, conditions and trial runs that Level lacks. abstract-level demands that `clear` lets other unknown options pass. */
const FOREIGN_OPTION =
  /^(from|to|range|where|filter|match|pattern)$|^(start|begin|end|min|max|before|after|until|since|older|newer|lower|upper|if|only)([A-Z_]|$)|[Pp]refix|[Dd]ry_?[Rr]un/;

/** @throws TypeError for an option such as `prefix` or `dryRun`: ignoring it would delete everything. */
export function checkClearOptions(options: object): void {
  for (const [name, value] of Object.entries(options))
    if (value !== undefined && FOREIGN_OPTION.test(name))
      throw new TypeError(
        `options has no ${JSON.stringify(name)}: clear takes gt, gte, lt, lte, limit, reverse, snapshot`,
      );
}

/** Deletes the keys that an iterator with these options would give, step by step. */
export function clearRange(
  calls: Calls,
  { isSync, ...options }: EntryCursorOptions & { readonly isSync: boolean },
  snapshot: SharedSnapshot | undefined,
): Promise<void> {
  const { range, limit } = options;
  return calls.clear({ range, isSync }, (remove) => {
    const cursor = new EntryCursor(
      calls,
      { ...options, mayResume: true },
      snapshot ?? calls.views.open(range),
    );
    return removeAll(cursor, limit < 0 ? Infinity : limit, remove);
  });
}

async function removeAll(
  cursor: EntryCursor,
  limit: number,
  remove: (changes: readonly Change[]) => Promise<unknown>,
): Promise<void> {
  try {
    for (let left = limit; left > 0;) {
      const deletions = (await cursor.take(Math.min(left, STEP_ENTRIES))).map(({ key }) => ({ key }));
      const final = deletions.at(-1);
      if (final === undefined) return;
      cursor.leaveBehind(final.key);
      await remove(deletions);
      left -= deletions.length;
    }
  } finally {
    await cursor.close();
  }
}
