/* Scans of a database. After a rejoin, a scan continues after its last item, at the same point in time. */
import { copyBytes } from "@holdfast/environment/internal";
import {
  type Dataset,
  type Entry,
  isWaiting,
  pagesOf,
  planOf,
  portOf,
  type DatasetScanOptions as ScanOptions,
  ScanExpiredError,
  type ScanPlan,
  type ScanWays,
  type Snapshot,
} from "@holdfast/item-store/internal";
import { NoRestError } from "@holdfast/member";
import { type Lasting, restingPages, type BoundHandle } from "@holdfast/volume-node/light";
import { equalBytes } from "@holdfast/wire-format/internal";
import { errorOfCall } from "./calls/call-errors.ts";
import { steps } from "./dropped.ts";
import { callersOf } from "./mistakes/mistake.ts";
import { type CallLine, type ReadTurn, readyUnlessAborted } from "./order/call-line.ts";
import { type KeyBounds, overlaps } from "./order/extents.ts";
import type { Scope } from "./scope.ts";

type Pages = AsyncGenerator<readonly Entry[], void, void>;
type SinglePass = ReturnType<ScanWays["tryAll"]>;

/** A scan of so few items is rarely forgotten, and too short to pay for a capture of its caller. */
const FEW_ITEMS = 100;

/** Where a scan runs. A scan within another call has no scope and no line, because that call is counted and ordered. */
interface Surroundings {
  readonly dataset: Lasting<Dataset>;
  readonly scope?: Scope;
  readonly line?: CallLine;
}

/**
 * The two strategies for a scan: all items in one pass, or page by page. The values are lent.
 *
 * A scan sees the writes called before its first step, and none called later. Later writes wait only until it has its first page. A scan
 * with a limit reads few of the keys within its bounds. So its single pass does not wait, and is valid if no earlier pending write
 * touches the range that it has read.
 */
export class LastingScan implements ScanWays {
  readonly #surroundings: Surroundings;
  readonly #range: ScanOptions;
  #plan: ScanPlan | undefined;
  #turn: ReadTurn | undefined;
  #callers: (() => readonly string[]) | undefined;

  constructor(surroundings: Surroundings, range: ScanOptions) {
    this.#surroundings = surroundings;
    this.#range = range;
  }

  tryAll(): SinglePass {
    const { line } = this.#surroundings;
    try {
      const attempt = this.#pass();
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

  pages(): Pages {
    const { line } = this.#surroundings;
    return line === undefined ? this.#pages() : this.#pagesInOrder(line);
  }

  #pass(): SinglePass {
    const { scope, dataset } = this.#surroundings;
    scope?.check();
    const { now } = dataset;
    const attempt = now && portOf(now.value).tryScan(this.#planIn(now.value));
    if (!isWaiting(attempt)) return attempt;
    // After a rejoin the single pass is abandoned, and the scan restarts page by page.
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

  async *#pagesInOrder(line: CallLine): Pages {
    const turn = this.#turn ?? line.turn(this.#range);
    let rest: Pages | undefined;
    try {
      if (turn.ready !== undefined) await readyUnlessAborted(turn, this.#range);
      // A scan that must queue here retries the single pass, because the scans ahead of it will have fetched the locks.
      const isCrowded = line.firstPages.waitersCount > 0;
      const ways = { tryAll: () => (isCrowded ? this.#pass() : undefined), pages: () => this.#pages() };
      const first = await line.firstPages.run(() => (rest = pagesOf(ways)).next(), this.#range.signal);
      turn.end();
      if (first.done === true || rest === undefined) return;
      yield first.value;
      yield* rest;
    } catch (error) {
      throw errorOfCall("scan", error);
    } finally {
      turn.end();
      await rest?.return();
    }
  }

  #pages(): Pages {
    const { scope, dataset } = this.#surroundings;
    if (dataset.now?.membership.volume.isReadOnly === false) return this.#pagesOfMember(scope);
    return scope === undefined ? this.#pagesAtRestOrNot() : steps(scope, () => this.#pagesAtRestOrNot());
  }

  #pagesOfMember(scope: Scope | undefined): Pages {
    const callerLine = (): string | undefined => {
      const lines = this.#callers?.() ?? [];
      // A collection or an adapter may stand between the program and the scan.
      return lines.find((line) => !line.includes("node_modules")) ?? lines[0];
    };
    const rest = (present: Dataset): Pages =>
      portOf(present).pages(Object.assign(this.#planIn(present), { callerLine }));
    return this.#surroundings.dataset.resume(rest, this.#range.signal, scope);
  }

  async *#pagesAtRestOrNot(): Pages {
    const { dataset } = this.#surroundings;
    const begun = await dataset.repeat(async (value, membership) => {
      if (!membership.volume.isReadOnly) return undefined;
      const pages = pagesAtRest(dataset, { value, membership }, this.#planIn(value));
      return { pages, first: await pages.next() };
    }, this.#range.signal);
    if (begun === undefined) return yield* this.#pagesOfMember(undefined);
    try {
      if (begun.first.done !== true) yield begun.first.value;
      yield* begun.pages;
    } finally {
      await begun.pages.return();
    }
  }

  #planIn(dataset: Dataset): ScanPlan {
    return (this.#plan ??= planOf(portOf(dataset).keys, this.#range, "lent"));
  }
}

/** The keys on which the whole result of a scan depends. */
function reachedBy(entries: readonly Entry[], range: ScanOptions): KeyBounds {
  const { from, to, prefix, limit, reverse } = range;
  const last = entries.length === limit ? entries.at(-1)?.key : undefined;
  return reverse === true ? { from: last ?? from, to, prefix } : { from, to: last ?? to, prefix };
}

/**
 * Scans a volume at rest. Only the opening on which the scan began can read its snapshot, so the scan keeps that
 * opening alive while other calls move on to a newer one.
 */
async function* pagesAtRest(dataset: Lasting<Dataset>, own: BoundHandle<Dataset>, plan: ScanPlan): Pages {
  const release = own.membership.keep();
  let latest = own.membership;
  try {
    yield* restingPages({
      pages: portOf(own.value).pages(plan),
      async confirm() {
        if (latest.isOver) throw new NoRestError();
        await latest.volume.statfs();
      },
      async spare() {
        latest.outdateIfResting();
        const { value, membership } = await dataset.current(undefined);
        latest = membership;
        return await portOf(value).spareFor(portOf(own.value));
      },
    });
  } catch (error) {
    // Forces a reopening, because a `count` that retries needs the volume's newer state.
    if (error instanceof ScanExpiredError) own.membership.outdateIfResting();
    throw error;
  } finally {
    await release();
  }
}

/** A scan of a snapshot, which must be the same one under each membership. */
export function lastingPastScan(scope: Scope, snapshot: Lasting<Snapshot>, options: ScanOptions): Pages {
  const bound = (options.reverse ?? options.isReverse) === true ? "to" : "from";
  let missingCount = options.limit ?? Infinity;
  let last: Uint8Array | undefined;
  async function* rest(items: Snapshot): Pages {
    // Bounds are inclusive, so the resumed scan repeats the last key, unless that item has expired meanwhile.
    const left = last === undefined ? options : { ...options, [bound]: last, limit: missingCount + 1 };
    for await (const all of items.pages(left)) {
      const isAgain = last !== undefined && all[0] !== undefined && equalBytes(all[0].key, last);
      const page = all.slice(isAgain ? 1 : 0).slice(0, missingCount);
      const key = page.at(-1)?.key;
      if (key === undefined) continue;
      last = copyBytes(key);
      missingCount -= page.length;
      yield page;
    }
  }
  return snapshot.resume(rest, options.signal, scope);
}
