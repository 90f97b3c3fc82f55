/*
 * While several processes use a folder, the server serves whole datasets, from their first write
 * (D48, docs/internals/protocols/served-ranges.md#folders).
 *
 * On one host, a shipped write is no slower than a member's own journal, and the hand-over of a lock costs a segment and a commit. So no
 * history decides anything here. Like all advice, this is not needed for safety (D1).
 */
import { datasetOfItemLock, familyOf, LOCK_PREFIX_BYTES } from "@holdfast/item-store/internal";
import type { LockRange } from "@holdfast/lock-protocol";
import type { ServedRangeStatus } from "@holdfast/volume/internal";
import type { ServiceContext } from "../service.ts";

/** Beyond this many datasets, the one that was used longest ago is dropped. Its next write has it served again. */
export const SERVED_DATASETS_MAX = 4096;

interface ServedDataset {
  readonly id: bigint;
  readonly sinceMs: number;
  /** The number of operations by the first byte of their keys, for the status. */
  readonly counts: Map<number, number>;
}

/** The datasets that one server serves. */
export class ServedDatasets {
  readonly #context: Pick<ServiceContext, "roster" | "clock" | "log">;
  /** By the name of their family of locks, in the order of their last use. */
  readonly #served: Map<string, ServedDataset> = new Map();
  #last: { readonly range: LockRange; readonly served: ServedDataset } | undefined;

  constructor(context: Pick<ServiceContext, "roster" | "clock" | "log">) {
    this.#context = context;
  }

  /** True if the dataset of this range is served. */
  has(range: LockRange): boolean {
    return this.#served.size > 0 && this.#served.has(familyOf(range));
  }

  /** Serves the dataset of a range, and counts an operation there. False for a lone process, and for a range that has no items. */
  use(range: LockRange): boolean {
    const served = this.#last?.range === range ? this.#last.served : this.#touch(range);
    if (served === undefined) return false;
    const firstByte = range.start[LOCK_PREFIX_BYTES - 1] ?? 0;
    served.counts.set(firstByte, (served.counts.get(firstByte) ?? 0) + 1);
    return true;
  }

  /** Call it when a member has gone. A lone process gets its locks back. */
  review(): void {
    if (this.#context.roster.hasCompany) return;
    this.#served.clear();
    this.#last = undefined;
  }

  /** The ranges of the served datasets that have been used. */
  *status(): Generator<ServedRangeStatus> {
    const now = this.#context.clock.now();
    for (const { id, sinceMs, counts } of this.#served.values()) {
      const seconds = Math.floor((now - sinceMs) / 1000);
      for (const [firstByte, count] of counts)
        yield { dataset: id, datasetName: "", firstByte, parts: 0, seconds, operations: BigInt(count) };
    }
  }

  #touch(range: LockRange): ServedDataset | undefined {
    const family = familyOf(range);
    const served = this.#served.get(family) ?? this.#begin(range);
    if (served === undefined) return undefined;
    this.#served.delete(family);
    this.#served.set(family, served);
    this.#last = { range, served };
    return served;
  }

  #begin(range: LockRange): ServedDataset | undefined {
    const [{ roster, clock, log }, id] = [this.#context, datasetOfItemLock(range)];
    if (id === undefined || !roster.hasCompany) return undefined;
    const [oldest] = this.#served.keys();
    if (oldest !== undefined && this.#served.size >= SERVED_DATASETS_MAX) this.#served.delete(oldest);
    log.debug({ event: "dataset.served", dataset: id }, "the server executes the writes to a dataset");
    return { id, sinceMs: clock.now(), counts: new Map() };
  }
}
