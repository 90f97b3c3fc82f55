/* Scans of a database. After a rejoin, a scan continues after its last item, at the same point in time. */
import {
  type DatasetPort,
  type Entry,
  isWaiting,
  type Pages,
  planOf,
  type DatasetScanOptions as ScanOptions,
  type ScanPlan,
  type ScanWays,
  WEIGHTS,
} from "@holdfast/item-store/internal";
import { pendingCalls } from "@holdfast/memory-budget";
import type { Lasting } from "@holdfast/volume-node";
import { errorOfCall } from "../calls/call-errors.ts";
import { callersOf } from "../calls/caller.ts";
import { steps } from "../handle/dropped.ts";
import { type CallLine, type ReadTurn, readyUnlessAborted } from "../order/call-line.ts";
import { type KeyBounds, overlaps } from "../order/extents.ts";
import type { Scope } from "../handle/scope.ts";
import { pagesOfReader } from "./scan-at-rest.ts";

type SinglePass = ReturnType<ScanWays["tryAll"]>;

/**
 * A scan with a higher limit records its caller's stack, for the warning about scans that are left open. For a shorter
 * scan that costs too much, and it is rarely left open.
 */
const FEW_ITEMS = 100;

/** The context of a scan. A scan within another call has no `scope` and no `line`, because that call is already counted and ordered. */
export interface Surroundings {
  readonly dataset: Lasting<DatasetPort>;
  readonly scope?: Scope;
  readonly line?: CallLine;
}

/**
 * The two strategies for a scan: all items in one pass, or page by page. The values are views of caches, and must be
 * copied to be kept.
 *
 * A scan sees the writes called before its first step, and none called later. Later writes wait only until it has its
 * first page. A scan with a limit reads few of the keys within its bounds. So its single pass does not wait, and is
 * valid if no earlier pending write touches the range that it has read.
 */
export class LastingScan implements ScanWays {
  readonly #surroundings: Surroundings;
  readonly #range: ScanOptions;
  readonly #values: ScanPlan["values"];
  #plan: ScanPlan | undefined;
  #turn: ReadTurn | undefined;
  #callers: (() => readonly string[]) | undefined;

  constructor(surroundings: Surroundings, range: ScanOptions, values: ScanPlan["values"] = "lent") {
    this.#values = values;
    this.#surroundings = surroundings;
    this.#range = range;
  }

  /**
   * Tries to read all items of the scan in a single pass. Undefined if that fails; the caller then uses {@link pages}.
   */
  tryAll(): SinglePass {
    const { line } = this.#surroundings;
    try {
      const attempt = this.#onePass();
      if (line === undefined) return attempt;
      if (isWaiting(attempt)) return this.#finishInOrder(attempt, line);
      if (attempt === undefined || !line.places.hasWrites) return attempt;
      return line.isReadable(reachedBy(attempt, this.#range)) ? attempt : undefined;
    } catch (error) {
      throw errorOfCall("scan", error);
    }
  }

  noteCaller(next: () => unknown): void {
    if ((this.#range.limit ?? Infinity) > FEW_ITEMS) this.#callers = callersOf(next);
  }

  /** Reads the scan page by page. Unlike the single pass of {@link tryAll}, this always works. */
  pages(): Pages {
    const { line } = this.#surroundings;
    return line === undefined ? this.#pagesOfVolume() : this.#pagesInOrder(line);
  }

  #onePass(): SinglePass {
    const { scope, dataset } = this.#surroundings;
    scope?.check();
    const { now } = dataset;
    const attempt = now && now.value.tryScan(this.#planIn(now.value));
    if (!isWaiting(attempt)) return attempt;
    // Waits for the attempt to read all items of the scan at once. If the process has rejoined meanwhile, the result is
    // undefined, and the scan restarts page by page.
    return dataset.repeat(
      async (_, membership) => (membership === now?.membership ? await attempt : undefined),
      this.#range.signal,
      scope,
    );
  }

  async #finishInOrder(attempt: Promise<Awaited<SinglePass>>, line: CallLine): Promise<Awaited<SinglePass>> {
    const earlier = line.places.writesIn(line.extentOf(this.#range));
    const turn = (this.#turn = line.turn(this.#range));
    try {
      const entries = await attempt;
      const reached = entries && earlier.length > 0 ? line.extentOf(reachedBy(entries, this.#range)) : [];
      if (entries === undefined || earlier.some((extent) => overlaps(extent, reached))) return undefined;
      turn.end();
      return entries;
    } catch (error) {
      turn.end();
      throw errorOfCall("scan", error);
    }
  }

  /** Waits for the earlier writes to the range, and holds back the later ones until the first page is read. */
  async *#pagesInOrder(line: CallLine): Pages {
    const turn = this.#turn ?? line.turn(this.#range);
    let rest: Pages | undefined;
    let weight = this.#surroundings.scope === undefined ? 0 : WEIGHTS.usual;
    const endWait = (): void => {
      turn.end();
      pendingCalls.weight -= weight;
      weight = 0;
    };
    pendingCalls.weight += weight;
    try {
      if (turn.ready !== undefined) await readyUnlessAborted(turn, this.#range);
      // True if other scans are queued to fetch their first page. They will have fetched the range locks by the time
      // this scan gets its turn, so it then tries again to read all its items at once.
      const isCrowded = line.firstPages.waitersCount > 0;
      const first = await line.firstPages.run(async () => {
        const all = isCrowded ? await this.#onePass() : undefined;
        return all ?? (await (rest = this.#pagesOfVolume()).next()).value ?? [];
      }, this.#range.signal);
      endWait();
      if (first.length > 0) yield first;
      if (rest !== undefined) yield* rest;
    } catch (error) {
      throw errorOfCall("scan", error);
    } finally {
      endWait();
      await rest?.return();
    }
  }

  #pagesOfVolume(): Pages {
    const { scope, dataset } = this.#surroundings;
    if (dataset.now?.membership.volume.isReadOnly === false) return this.#pagesOfMember(scope);
    const ofReader = (): Pages =>
      pagesOfReader(dataset, {
        planIn: (present) => this.#planIn(present),
        asMember: () => this.#pagesOfMember(undefined),
        signal: this.#range.signal,
      });
    return scope === undefined ? ofReader() : steps(scope, ofReader);
  }

  /**
   * The pages of a scan that is read through this process's membership. `#plan` records the scan's position, so after a
   * rejoin the new membership continues there.
   */
  #pagesOfMember(scope: Scope | undefined): Pages {
    const callerLine = (): string | undefined => {
      const frames = this.#callers?.() ?? [];
      // The program's line that began the scan is taken to be the first stack frame outside `node_modules`, because a
      // collection or an adapter may have begun the scan on its behalf.
      return frames.find((frame) => !frame.includes("node_modules")) ?? frames[0];
    };
    const rest = (present: DatasetPort): Pages =>
      present.pages(Object.assign(this.#planIn(present), { callerLine }));
    return this.#surroundings.dataset.resume(rest, this.#range.signal, scope);
  }

  #planIn(dataset: DatasetPort): ScanPlan {
    return (this.#plan ??= planOf(dataset.keys, this.#range, this.#values));
  }
}

/**
 * The range of keys on which a scan's result depends. If the scan has reached its limit, the range ends at the last key
 * that it has read.
 */
function reachedBy(entries: readonly Entry[], range: ScanOptions): KeyBounds {
  const { from, to, prefix, limit, reverse } = range;
  const last = entries.length === limit ? entries.at(-1)?.key : undefined;
  return reverse === true ? { from: last ?? from, to, prefix } : { from, to: last ?? to, prefix };
}
