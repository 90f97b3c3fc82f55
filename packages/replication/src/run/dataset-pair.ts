import type { DatasetState, DatasetVersion } from "@holdfast/environment";

/** A dataset of the source and its place at the target. */
export interface DatasetPair {
  readonly path: string;
  readonly targetPath: string;
  readonly source: DatasetState;
  /** Undefined if there is nothing in that place yet. */
  readonly target: DatasetState | undefined;
  /** In a restore: the last snapshot to send. */
  readonly last?: DatasetVersion | undefined;
}
