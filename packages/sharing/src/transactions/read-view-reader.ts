/* Runs any number of read-only transaction bodies on one read view. None of them needs a validation (W11). */
import { defer } from "@holdfast/environment/internal";
import type { KeyRange } from "@holdfast/wire-format";
import type { ReadViewReader } from "@holdfast/item-store/internal";
import { Body } from "./body.ts";
import { NOTHING_FOUND } from "./commit.ts";
import { takeLastingReadView } from "./lasting-read-view.ts";
import { LockRangeSet } from "./lock-range-set.ts";
import type { TransactionSources } from "./sources.ts";

/** Captures the present state of `range`, which lies within one dataset. */
export async function takeReadViewReader(
  sources: TransactionSources,
  range: KeyRange,
  signal: AbortSignal | undefined,
): Promise<ReadViewReader> {
  const locks = new LockRangeSet();
  locks.add(range);
  const lasting = await takeLastingReadView(sources, locks, signal);
  return {
    readView: lasting.readView,
    async read(run) {
      const body = new Body(sources, { ...NOTHING_FOUND, lasting }, signal);
      using _ = defer(() => body.end());
      return await run(body);
    },
    release: lasting.release,
  };
}
