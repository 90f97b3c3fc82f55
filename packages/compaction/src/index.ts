export { type AppliedCompaction, applyResult } from "./apply.ts";
export type { Assessment, Readers } from "./damage/assess.ts";
export { CompactionJobError, CompactionRefusedError, CompactionSpaceError, ManifestError } from "./errors.ts";
export {
  CompactionJob,
  CompactionOutput,
  CompactionResult,
  JOB_OUTPUTS_MAX,
  jobOf,
} from "./compaction-job.ts";
export type { Level } from "./level.ts";
export { ManifestMirror } from "./manifest-mirror.ts";
export { LEVELS_MAX, type ManifestChange, ManifestView } from "./manifest-view.ts";
export { Manifest, type ManifestTree } from "./manifest.ts";
export {
  type BusySegments,
  type CompactionJobSpan,
  type CompactionLimits,
  type CompactionPlan,
  DEFAULT_COMPACTION_LIMITS,
  JOB_INPUTS_MAX,
  type LevelCursors,
  planCompaction,
} from "./plan.ts";
export { runCompaction } from "./run.ts";
export type { CompactionPorts } from "./ports.ts";
export { Acceptance, type SortedRunRecord } from "./sorted-runs/run-entries.ts";
export type { SortedRunChange } from "./sorted-runs/run-table.ts";
export type { DatasetBases, VolumeBases } from "./versions/bases.ts";
export type { Group, Groups } from "./versions/groups.ts";
export { type CompactionJobPast, type PlannedPast, planPast } from "./versions/compaction-job-past.ts";
export { Upkeep, type UpkeepState } from "./versions/upkeep.ts";
