/*
 * The changes of a dataset between two moments, in users' keys. A list keeps no state on the volume: any process can
 * resume it after any key.
 */
import { copyBytes, objectWith, ownBytes } from "@holdfast/environment/internal";
import { compareBytes, type KeyRange } from "@holdfast/wire-format/internal";
import { SkippedDamage } from "../damage/skipped-damage.ts";
import { entryOf } from "../lifetimes/lifetimes.ts";
import { rest } from "../keys/key-ranges.ts";
import { DatasetKeys, hasUserKey, prefixRange, userKeyBytes } from "../keys/user-key.ts";
import { CHANGES_OPTIONS, ownOptions, wantedBase, wantedSnapshot } from "./arguments.ts";
import { pastPages } from "./past-pages.ts";
import type { PastDataset } from "../ports/past-ports.ts";
import { type PastSources, Reading } from "./reading.ts";
import type { ChangedEntry, ChangesEstimate, ChangesOptions } from "../types/past.ts";

/** One request for changes. */
export class ChangeList {
  readonly #reading: Reading;
  /** Undefined if the options select no key. */
  readonly #range: KeyRange | undefined;
  readonly #limit: number;
  readonly #onDamage: ChangesOptions["onDamage"];
  /** False for a list of all items, which has no deletions. */
  readonly #hasBase: boolean;
  readonly #signal: AbortSignal | undefined;

  constructor(sources: PastSources, dataset: PastDataset, given: ChangesOptions) {
    objectWith()("options", given);
    const options = ownOptions(given, CHANGES_OPTIONS, "listing the changes");
    const { from, to, fromGuid, toGuid, limit = Infinity, signal } = options;
    if (from === undefined && fromGuid !== undefined)
      throw new TypeError("options.fromGuid needs options.from");
    this.#reading = new Reading(sources, {
      to: wantedSnapshot(dataset, { argument: "to", text: to, guid: toGuid }),
      from:
        from === undefined
          ? undefined
          : wantedBase(dataset, { argument: "from", text: from, guid: fromGuid }),
    });
    this.#range = rangeOf(dataset.id, options);
    this.#limit = limit;
    this.#onDamage = options.onDamage;
    this.#hasBase = from !== undefined;
    this.#signal = signal;
  }

  async *pages(): AsyncGenerator<readonly ChangedEntry[], void, void> {
    const signal = this.#signal;
    const skips = this.#onDamage && new SkippedDamage(this.#onDamage);
    let [left, missing] = [this.#range, this.#limit];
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
          if (entry !== undefined || this.#hasBase) entries.push(entry ?? { key: own, value: undefined });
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

  async *entries(): AsyncGenerator<ChangedEntry, void, void> {
    for await (const page of this.pages())
      for (const entry of page) yield { ...entry, value: entry.value && copyBytes(entry.value) };
  }

  async estimate(): Promise<ChangesEstimate> {
    const [reading, range, limit] = [this.#reading, this.#range, this.#limit];
    const pause = (): Promise<void> => reading.pause(this.#signal);
    const skips = this.#onDamage && new SkippedDamage(this.#onDamage);
    const all = await reading.attempt(
      async ({ view, from, to }) =>
        range === undefined
          ? { itemCount: 0, sizeBytes: 0 }
          : await reading.sources.items.estimate(view, { range, from, to, pause, skips }),
      this.#signal,
    );
    return all.itemCount <= limit
      ? all
      : { itemCount: limit, sizeBytes: Math.round((all.sizeBytes * limit) / all.itemCount) };
  }
}

function rangeOf(dataset: bigint, { prefix = "", after }: ChangesOptions): KeyRange | undefined {
  const range = prefixRange(dataset, ownBytes("prefix", prefix));
  if (after === undefined) return range;
  const last = new DatasetKeys(dataset).key(after, "after");
  return compareBytes(last, range.start) < 0 ? range : rest(range, last, false);
}
