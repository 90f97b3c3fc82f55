/*
 * The runs of one version of the manifest, in memory. Immutable.
 *
 * A run is a list of disjoint segments. While it is staged, its segments are here and no reader sees them. From its acceptance on they are
 * on level 0, and only the acceptance is here.
 */
import type { SegmentRef } from "@holdfast/segment";
import { compareBytes } from "@holdfast/wire-format/stable";
import { ManifestError } from "../errors.ts";
import { Level } from "../level.ts";
import { acceptedSegment, type AcceptedSortedRun, type SortedRunRecord } from "./run-entries.ts";

/** The run records that were removed from the tree and added to it. */
export interface SortedRunChange {
  readonly removed: readonly SortedRunRecord[];
  readonly added: readonly SortedRunRecord[];
}

/** The updated table, with the segments that have left and entered level 0. */
export interface ChangedSortedRuns {
  readonly table: SortedRunTable;
  readonly left: readonly SegmentRef[];
  readonly entered: readonly SegmentRef[];
}

/** Staged and accepted runs, by their numbers. */
export class SortedRunTable {
  static readonly EMPTY: SortedRunTable = new SortedRunTable(new Map(), new Map());
  /** The segments of each staged run, by key. */
  readonly staged: ReadonlyMap<bigint, Level>;
  readonly accepted: ReadonlyMap<bigint, AcceptedSortedRun>;

  private constructor(staged: ReadonlyMap<bigint, Level>, accepted: ReadonlyMap<bigint, AcceptedSortedRun>) {
    this.staged = staged;
    this.accepted = accepted;
  }

  /** @throws {@link ManifestError} `ERR_HOLDFAST_MANIFEST_CORRUPT` when segments of a run overlap, or a removed one is not there. */
  changed({ removed, added }: SortedRunChange): ChangedSortedRuns {
    const [staged, accepted] = [new Map(this.staged), new Map(this.accepted)];
    const left: SegmentRef[] = [];
    for (const record of removed) {
      const { run } = record;
      const acceptance = this.accepted.get(run);
      if (!("ref" in record)) accepted.delete(run);
      else if (acceptance === undefined) staged.set(run, without(record.ref, staged.get(run)));
      else left.push(acceptedSegment(record.ref, acceptance));
      if (staged.get(run)?.length === 0) staged.delete(run);
    }
    for (const record of added) {
      if ("ref" in record) staged.set(record.run, including(record.ref, staged.get(record.run)));
      else accepted.set(record.run, record);
    }
    const entered = [...accepted.values()].flatMap((acceptance) => {
      const refs = staged.get(acceptance.run)?.slice(0) ?? [];
      staged.delete(acceptance.run);
      return refs.map((ref) => acceptedSegment(ref, acceptance));
    });
    return { table: new SortedRunTable(staged, accepted), left, entered };
  }
}

function including(ref: SegmentRef, run: Level = Level.EMPTY): Level {
  const index = positionOf(ref, run);
  const next = run.get(index);
  if (next !== undefined && compareBytes(next.first, ref.last) <= 0)
    throw corrupt(ref, `overlaps segment ${next.id} of its run`);
  return run.with(index, ref);
}

function without(ref: SegmentRef, run: Level = Level.EMPTY): Level {
  const index = positionOf(ref, run);
  if (run.get(index)?.id !== ref.id) throw corrupt(ref, "cannot leave its run: it is not there");
  return run.without(index);
}

function positionOf({ first }: SegmentRef, run: Level): number {
  return run.countWhile(({ last }) => compareBytes(last, first) < 0);
}

function corrupt({ id }: SegmentRef, reason: string): ManifestError {
  return new ManifestError(`segment ${id} ${reason}`, { level: 0, segment: id });
}
