/*
 * Finds the bases of the dataset that a row belongs to. Rows come in key order, so most cost three comparisons.
 */
import type { ItemPosition } from "@holdfast/segment";
import { keyAt } from "@holdfast/segment/stable";
import { DATASET_OFFSET, datasetOf } from "./aside.ts";
import type { VolumeBases } from "./bases.ts";
import type { CompactionJobPast } from "./compaction-job-past.ts";

/** The cuts of the snapshots and bookmarks for the dataset of the last visited row. */
export class RowBases {
  readonly ofJob: VolumeBases;
  snapshots: readonly number[] = [];
  all: readonly number[] = [];
  /** False if the job does not include the bases of this dataset. */
  isKnown = true;
  readonly #known: CompactionJobPast["known"];
  #zone = -1;
  #high = 0;
  #low = 0;

  constructor({ bases, known }: CompactionJobPast) {
    this.ofJob = new Map(bases.map((each) => [each.dataset, each]));
    this.#known = known;
  }

  /** Moves to a row. Returns true if it belongs to another dataset than the previous row. */
  visit(position: ItemPosition): boolean {
    const { row, rowOffset } = position;
    const zone = row.getUint8(rowOffset);
    const high = row.getInt32(rowOffset + DATASET_OFFSET);
    const low = row.getInt32(rowOffset + DATASET_OFFSET + 4);
    if (zone === this.#zone && high === this.#high && low === this.#low) return false;
    [this.#zone, this.#high, this.#low] = [zone, high, low];
    const dataset = datasetOf(keyAt(position));
    const { first = dataset, last = dataset } = this.#known ?? {};
    this.snapshots = this.ofJob.get(dataset)?.snapshots ?? [];
    this.all = this.ofJob.get(dataset)?.all ?? [];
    this.isKnown = dataset < 0n || (first <= dataset && dataset <= last);
    return true;
  }
}
