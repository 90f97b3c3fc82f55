/*
 * A read view of whole lock ranges that an attempt of a transaction reads from (W11 in docs/internals/protocols/scans.md). If the attempt only reads,
 * and only there, it needs no validation, and no writer can make it fail.
 */
import { type Cancel, defer } from "@holdfast/environment/internal";
import type { KeyRange } from "@holdfast/wire-format";
import { hullOf, type ReadView, releaseAll } from "@holdfast/item-store/internal";
import { ReadViewTaker } from "../scans/read-view-taker.ts";
import type { LockRangeSet } from "./lock-range-set.ts";
import type { TransactionSources } from "./sources.ts";

/** A read view whose segments are protected from reuse until `release` is called. */
export interface LastingReadView {
  readonly readView: ReadView;
  /** Returns the read view if it covers the whole range, and undefined otherwise. */
  covering(range: KeyRange): ReadView | undefined;
  readonly release: Cancel;
}

/**
 * Captures a read view of `locks`, which must not be empty. During the capture it holds their locks, even in served
 * ranges, unless the member follows them.
 */
export async function takeLastingReadView(
  sources: TransactionSources,
  locks: LockRangeSet,
  signal: AbortSignal | undefined,
): Promise<LastingReadView> {
  const { router, ports } = sources;
  const ranges = locks.keys();
  const hull = ranges.reduce(hullOf);
  const taker = new ReadViewTaker(sources, signal);
  const underLocks = async (): Promise<ReadView> => {
    const held = await router.insist({ wanted: new Map(), scanned: ranges, signal });
    using _ = defer(() => releaseAll(held));
    return await taker.take(ranges);
  };
  for (;;) {
    await ports.lease.valid(signal);
    const readView = (await taker.follow(ranges)) ?? (await underLocks());
    sources.check();
    if (!ports.lease.isValid || !taker.knowsOwners(readView, hull)) continue;
    const release = await taker.spare(readView, hull);
    if (release === undefined) continue;
    const covering = (range: KeyRange): ReadView | undefined => (locks.has(range) ? readView : undefined);
    return { readView, covering, release };
  }
}
