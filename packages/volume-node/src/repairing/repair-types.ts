/* The options and the result of a repair (docs/reference/open-volume.md). */
import type { CheckOptions, DamagedObject, Finding } from "@holdfast/check";
import type { DatasetLoss } from "@holdfast/volume";

/** How to repair a volume. The progress is that of its check. */
export interface RepairOptions extends CheckOptions {
  /** If true, nothing is changed, and the report lists the data that a repair would discard. */
  readonly dryRun?: boolean | undefined;
}

/** The losses of a repair, or those that a dry run predicts. */
export interface RepairReport {
  /** True if the volume has no damage now. */
  readonly isSound: boolean;
  /** Segments that were rewritten, with or without a loss. */
  readonly segmentsCount: number;
  readonly items: readonly DatasetLoss[];
  /** Objects that were removed, with their damaged bytes. */
  readonly objects: readonly DamagedObject[];
  /** The damage that was not repaired, with its remedy. */
  readonly remaining: readonly Finding[];
}
