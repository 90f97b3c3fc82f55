/*
 * The ranges that a member is copying. After a broken connection or a change of servers, it gets new claims for ranges that it is still
 * working on. Such a claim waits for the earlier copy instead of asking the origin again.
 */
import { defer } from "@holdfast/environment/internal";
import type { ClaimedRange } from "@holdfast/on-demand";

interface Running {
  readonly range: ClaimedRange;
  readonly done: Promise<void>;
  recordedEnd: number;
}

/** The copies of one fetcher. */
export class RunningCopies {
  readonly #running: Set<Running> = new Set();

  /** Waits for the copies that still have a byte of the range to record. True if one of them has recorded such a byte. */
  async awaitEarlier({ object, start, end }: ClaimedRange): Promise<boolean> {
    const earlier = [...this.#running]
      .map((copy) => ({ copy, from: Math.max(start, copy.recordedEnd) }))
      .filter(({ copy, from }) => copy.range.object === object && from < Math.min(end, copy.range.end));
    await Promise.all(earlier.map(({ copy }) => copy.done));
    return earlier.some(({ copy, from }) => copy.recordedEnd > from);
  }

  /** Tracks a copy while it runs. `work` reports its progress through `onRecorded`. */
  async track<T>(range: ClaimedRange, work: (onRecorded: (end: number) => void) => Promise<T>): Promise<T> {
    const done = Promise.withResolvers<void>();
    const copy = { range, done: done.promise, recordedEnd: range.start };
    this.#running.add(copy);
    using _ = defer(() => {
      this.#running.delete(copy);
      done.resolve();
    });
    return await work((end) => {
      copy.recordedEnd = end;
    });
  }
}
