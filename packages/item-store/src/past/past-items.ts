/*
 * Reads the snapshots and changes of a dataset from one manifest and the device. It knows no server and takes no lock.
 *
 * The version of a key in snapshot C is the row with the greatest cut below C (V4). Among equal cuts, rows that were set aside come first,
 * then live ones by age. Groups of earlier snapshots hold nothing that C sees.
 *
 * The changes from B to C are those versions whose cut is at least B (V11). A row below B can never hide one of them, so segments and
 * data blocks without a cut from B to below C are not read (V12).
 */
import { ASIDE_LEVEL, type ManifestView } from "@holdfast/compaction/internal";
import {
  concatenateCursors,
  cutsOf,
  isBadRead,
  mergeCursors,
  type OpenCursor,
  type PositionedCursor,
  type SegmentItem,
  type SegmentReader,
  type SegmentRef,
} from "@holdfast/segment/internal";
import type { Key, KeyRange } from "@holdfast/wire-format";
import type { DamagedSegments, Witness } from "../damage/damaged-segments.ts";
import type { OpenSegments } from "../reading/open-segments.ts";
import { sourcesBefore } from "../reading/segment-lookup.ts";
import { estimateRuns, type PastWalk } from "./estimate.ts";
import type { ChangesEstimate } from "../types/past.ts";
import { cutAt, mayHaveRowsIn, WindowCursor } from "./window-cursor.ts";

/** Reads past versions of items. Each call throws `StaleSegmentError` if the space of a segment in its view has been reused. */
export class PastItems {
  readonly #readers: OpenSegments;

  constructor(readers: OpenSegments) {
    this.#readers = readers;
  }

  /** Returns the value of a key in the snapshot with the cut `to`. The value belongs to the caller. */
  async get(view: ManifestView, key: Key, to: number): Promise<Uint8Array | undefined> {
    const window = { from: 0, to };
    let value: Uint8Array | undefined;
    const walk = { range: { start: key, end: key }, to };
    for (const run of runsOf(view, walk))
      for (const ref of run) {
        if (!mayHaveRowsIn(ref, window)) continue;
        const item = await this.#itemIn(ref, view, walk);
        if (item === undefined) continue;
        const { cut } = cutsOf(ref, item.seq);
        if (cut < window.from || cut >= to) continue;
        ({ value } = item);
        window.from = cut + 1;
      }
    return value;
  }

  /** Returns a cursor over the items of a walk. Each key appears once. */
  cursor(view: ManifestView, walk: PastWalk): PositionedCursor {
    const cursors = runsOf(view, walk).map((run) => concatenateCursors(this.#openers(run, view, walk)));
    return mergeCursors(cursors, {
      dropTombstones: walk.from === undefined,
      isReverse: walk.isReverse === true,
    });
  }

  /** Estimates from a sample how many items and bytes {@link cursor} would return. */
  estimate(view: ManifestView, walk: PastWalk): Promise<ChangesEstimate> {
    return estimateRuns(runsOf(view, walk), walk, {
      open: (ref) => this.#open(ref),
      confirmDamage: (ref, number, error) => this.#readers.damage.confirm(ref, number, error),
    });
  }

  /** Drops the cached data of a stale segment. */
  forget(segment: bigint): void {
    this.#readers.close(segment);
  }

  async #itemIn(ref: SegmentRef, view: ManifestView, walk: PastWalk): Promise<SegmentItem | undefined> {
    let reader: SegmentReader | undefined;
    try {
      reader = await this.#open(ref);
      return await reader.get(walk.range.start);
    } catch (error) {
      const pass = this.#passFor(ref, view, walk);
      if ((await pass(reader?.blocksIn(walk.range, 0)[0], error)) !== undefined) throw error;
      return undefined;
    }
  }

  /** A row that the snapshot sees replaces a lost live one if it comes earlier in the order of the sources (V4). */
  #passFor(ref: SegmentRef, view: ManifestView, walk: PastWalk): ReturnType<DamagedSegments["passFor"]> {
    const { range, from = 0, to, skips } = walk;
    const sourcesIn = (gap: KeyRange): readonly SegmentRef[] =>
      runsOf(view, { range: gap, to }).flatMap((run) => Array.from(run));
    const witnessesIn = (gap: KeyRange): readonly Witness[] => {
      if (ref.level === ASIDE_LEVEL) return [];
      return sourcesBefore(ref, sourcesIn(gap)).map((other) => ({
        open: () => this.#readers.readableRows(other, gap),
        replaces: (position) => cutAt(other, position) < to,
      }));
    };
    const olderIn = (gap: KeyRange): readonly Pick<Witness, "open">[] => {
      const sources = sourcesIn(gap);
      const first = ref.level === ASIDE_LEVEL ? 0 : sources.findIndex(({ id }) => id === ref.id);
      return sources
        .filter((other, at) => at >= first && other.id !== ref.id && mayHaveRowsIn(other, { from: 0, to }))
        .map((other) => ({ open: () => this.#readers.readableRows(other, gap) }));
    };
    const pass = this.#readers.damage.passFor({ ref, range, witnessesIn, olderIn, skips });
    return async (number, error) => {
      // The index may show that the block has no row for this walk (V12).
      if (number === undefined || (await this.#open(ref)).blocksIn(range, from, to).includes(number))
        return await pass(number, error);
      if (!isBadRead(error)) throw error;
      return undefined;
    };
  }

  *#openers(run: Iterable<SegmentRef>, view: ManifestView, walk: PastWalk): Generator<OpenCursor> {
    const { range, from = 0, to, isReverse = false, pause } = walk;
    const window = { from, to };
    let openedCount = 0;
    const open = async (ref: SegmentRef, next?: SegmentRef): Promise<PositionedCursor> => {
      if (openedCount > 0) await pause?.();
      openedCount += 1;
      // Prefetches the next index, since sparse changes spend much of their time waiting for indexes. An error is
      // ignored here: the walk retries on reaching that segment.
      if (from > 0 && next !== undefined && this.#readers.find(next) === undefined)
        this.#readers.open(next).catch(() => undefined);
      const pass = this.#passFor(ref, view, walk);
      const reader =
        this.#readers.find(ref) ??
        (await this.#readers
          .open(ref)
          .catch((error: unknown) => pass(undefined, error).then(() => undefined)));
      if (reader === undefined) return concatenateCursors([]);
      const canSkip = from > 0 && !isReverse && ref.cuts?.isFixed === false;
      return new WindowCursor(
        canSkip ? reader.changed(range, window, pass) : reader.cursor(range, isReverse, pass),
        ref,
        window,
      );
    };
    let waiting: SegmentRef | undefined;
    for (const next of run) {
      if (!mayHaveRowsIn(next, window)) continue;
      const ref = waiting;
      waiting = next;
      if (ref !== undefined) yield () => open(ref, next);
    }
    if (waiting !== undefined) yield () => open(waiting);
  }

  #open(ref: SegmentRef): SegmentReader | Promise<SegmentReader> {
    return this.#readers.find(ref) ?? this.#readers.open(ref);
  }
}

/** Runs of disjoint segments, in the order of V4. */
function runsOf(
  view: ManifestView,
  { range, to, isReverse = false }: PastWalk,
): readonly Iterable<SegmentRef>[] {
  return [...view.groups.walksIn(range, to, isReverse), ...view.walksIn(range, isReverse)];
}
