/*
 * The changes of a dataset between two moments, in users' keys. A list keeps no state on the volume: any process can
 * resume it after any key.
 */
import { compareBytes, type KeyRange } from "@holdfast/wire-format/internal";
import { SkippedDamage } from "../damage/skipped-damage.ts";
import { entryOf } from "../lifetimes/lifetimes.ts";
import { rest } from "../keys/key-ranges.ts";
import { DatasetKeys, hasUserKey, prefixRange, userKeyBytes } from "../keys/user-key.ts";
import type { ChangesPort, WantedChanges } from "../handles/items-port.ts";
import { pastPages } from "./past-pages.ts";
import { type PastSources, Reading } from "./reading.ts";
import type { ChangedEntry, ChangesEstimate } from "../types/past.ts";

/** One request for changes. */
export class ChangeList implements ChangesPort {
  readonly #wanted: WantedChanges;
  readonly #reading: Reading;
  /** Undefined if the options select no key. */
  readonly #range: KeyRange | undefined;

  constructor(sources: PastSources, wanted: WantedChanges) {
    this.#wanted = wanted;
    this.#reading = new Reading(sources, { from: wanted.from, to: wanted.to });
    this.#range = rangeOf(wanted);
  }

  async *pages(): AsyncGenerator<readonly ChangedEntry[], void, void> {
    const { from, onDamage, signal } = this.#wanted;
    const skips = onDamage && new SkippedDamage(onDamage);
    let [left, missing] = [this.#range, this.#wanted.limit];
    // Resolves the snapshots first, so that an unknown name fails even if the range is empty.
    await this.#reading.attempt(() => Promise.resolve(), signal);
    while (left !== undefined && missing > 0) {
      const [range, limit] = [left, missing];
      let foundCount = 0;
      for await (const { page, deleted } of pastPages(this.#reading, range, { limit, signal, skips })) {
        const entries: ChangedEntry[] = [];
        const ends = await this.#reading.sources.lifetimes.endsOf(page.items, signal);
        page.items.forEach(({ key, value }, index) => {
          if (!hasUserKey(key)) return;
          const own = userKeyBytes(key);
          const entry = deleted.has(index) ? undefined : entryOf(own, value, ends);
          // A list of all items has no deletions.
          if (entry !== undefined || from !== undefined)
            entries.push(entry ?? { key: own, value: undefined });
        });
        foundCount += page.items.length;
        missing -= entries.length;
        left = rest(range, page.items.at(-1)?.key, false);
        if (entries.length > 0) yield entries;
      }
      // If the limit was reached, the loop continues, because omitted items may have counted towards it.
      if (foundCount < limit) return;
    }
  }

  async estimate(): Promise<ChangesEstimate> {
    const [reading, range, { limit, onDamage, signal }] = [this.#reading, this.#range, this.#wanted];
    const pause = (): Promise<void> => reading.pause(signal);
    const skips = onDamage && new SkippedDamage(onDamage);
    const all = await reading.attempt(
      async ({ view, from, to }) =>
        range === undefined
          ? { itemCount: 0, sizeBytes: 0 }
          : await reading.sources.items.estimate(view, { range, from, to, pause, skips }),
      signal,
    );
    return all.itemCount <= limit
      ? all
      : { itemCount: limit, sizeBytes: Math.round((all.sizeBytes * limit) / all.itemCount) };
  }
}

function rangeOf({ to: { dataset }, prefix, after }: WantedChanges): KeyRange | undefined {
  const range = prefixRange(dataset.id, prefix ?? new Uint8Array());
  if (after === undefined) return range;
  const last = new DatasetKeys(dataset.id).key(after, "after");
  return compareBytes(last, range.start) < 0 ? range : rest(range, last, false);
}
