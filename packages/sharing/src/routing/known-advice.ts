/* What a member has heard about served ranges and datasets. It may be wrong or old, which costs only time (D1). */
import { type LockRange, lockIdOf } from "@holdfast/lock-protocol";
import type { Key } from "@holdfast/wire-format";
import {
  type CachedRange,
  familyNameOf,
  familyOf,
  OperateOutcome,
  type OperateReply,
  type StorePorts,
} from "@holdfast/item-store/internal";

/** The maximum number of ranges, and of datasets, remembered as served. Forgetting one costs a refused request for a lock. */
const ADVICE_MAX = 4096;

/**
 * After a fail-over, the new server is told which ranges were served within this time. Detecting their contention again
 * would cost lock transfers in each.
 */
const INHERITED_MS_MAX = 10_000;

/** The advice that one store has got. */
export class KnownAdvice {
  readonly #ports: Pick<StorePorts, "term" | "clock">;
  /** The single ranges that a server has reported as served, with its term and the time of the report. */
  readonly #ranges: Map<string, { readonly term: bigint; readonly atMs: number }> = new Map();
  /** The datasets that are served whole (D48), by the name of their family of locks. */
  readonly #datasets: Set<string> = new Set();

  constructor(ports: Pick<StorePorts, "term" | "clock">) {
    this.#ports = ports;
  }

  get isEmpty(): boolean {
    return this.#ranges.size === 0 && this.#datasets.size === 0;
  }

  has(range: LockRange): boolean {
    return (this.#datasets.size > 0 && this.#datasets.has(familyOf(range))) || this.#ranges.has(range.id);
  }

  /** Notes that the range with this lock is served. */
  note(id: string): void {
    if (this.#ranges.size >= ADVICE_MAX) this.#ranges.clear();
    this.#ranges.set(id, { term: this.#ports.term(), atMs: this.#ports.clock.now() });
  }

  /** Refreshes the advice for a single range, if there is any. */
  confirm({ id }: LockRange): void {
    if (this.#ranges.has(id)) this.note(id);
  }

  /** Takes the advice in the answer to an operation on these ranges. */
  take(used: Iterable<CachedRange>, { outcome, served, isWhole }: OperateReply): void {
    // An empty list is not always advice: a closing server gives none, nor does one that got a request meant for its predecessor.
    if (outcome !== OperateOutcome.delegated && served.length === 0) return;
    for (const { range } of used) {
      this.#ranges.delete(range.id);
      if (isWhole !== true && this.#datasets.size > 0) this.#datasets.delete(familyOf(range));
    }
    if (this.#datasets.size >= ADVICE_MAX) this.#datasets.clear();
    for (const start of served)
      if (isWhole === true) this.#datasets.add(familyNameOf(start));
      else this.note(lockIdOf({ start, end: start }));
  }

  /** The first keys of those single ranges that a former server has served lately. */
  inherited(used: Iterable<CachedRange>): readonly Key[] {
    if (this.#ranges.size === 0) return [];
    const [term, now] = [this.#ports.term(), this.#ports.clock.now()];
    return [...used].flatMap(({ range }) => {
      const advice = this.#ranges.get(range.id);
      return advice !== undefined && advice.term < term && now - advice.atMs < INHERITED_MS_MAX
        ? [range.start]
        : [];
    });
  }
}
