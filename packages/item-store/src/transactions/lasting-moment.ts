/*
 * A moment of whole lock ranges that an attempt of a transaction reads from (W11 in docs/internals/protocols/scans.md). If the attempt only reads,
 * and only there, it needs no validation, and no writer can make it fail.
 */
import type { Cancel } from "@holdfast/environment";
import type { KeyRange } from "@holdfast/wire-format";
import { hullOf } from "../keys/key-ranges.ts";
import type { Moment } from "../scans/moment.ts";
import { MomentTaker } from "../scans/moment-taker.ts";
import { releaseAll } from "../writing/submit.ts";
import type { LockRangeSet } from "./lock-range-set.ts";
import type { TransactionSources } from "./transaction.ts";

/** A moment whose segments are protected from reuse until `release` is called. */
export interface LastingMoment {
  readonly moment: Moment;
  /** Returns the moment if it covers the whole range, and undefined otherwise. */
  covering(range: KeyRange): Moment | undefined;
  readonly release: Cancel;
}

/**
 * Captures a moment of `locks`, which must not be empty. During the capture it holds their locks, even in served
 * ranges, unless the member follows them.
 */
export async function takeLastingMoment(
  sources: TransactionSources,
  locks: LockRangeSet,
  signal: AbortSignal | undefined,
): Promise<LastingMoment> {
  const { router, ports } = sources;
  const ranges = locks.keys();
  const hull = ranges.reduce(hullOf);
  const taker = new MomentTaker(sources, signal);
  const underLocks = async (): Promise<Moment> => {
    const held = await router.insist({ wanted: new Map(), scanned: ranges, signal });
    try {
      return await taker.take(ranges);
    } finally {
      releaseAll(held);
    }
  };
  for (;;) {
    await ports.lease.valid(signal);
    const moment = (await taker.follow(ranges)) ?? (await underLocks());
    sources.check();
    if (!ports.lease.isValid || !taker.knowsOwners(moment, hull)) continue;
    const release = await taker.spare(moment, hull);
    if (release === undefined) continue;
    const covering = (range: KeyRange): Moment | undefined => (locks.has(range) ? moment : undefined);
    return { moment, covering, release };
  }
}
