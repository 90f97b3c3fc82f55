/* For the packages of this repository: the documented names and all others. Any release may change the others. */
export { type AppliedCompaction, applyResult } from "./apply.ts";
export { checkJob } from "./check-job.ts";
export { CompactionJobError, CompactionRefusedError, CompactionSpaceError, ManifestError } from "./errors.ts";
export * from "./compaction-job.ts";
export type { Level } from "./level.ts";
export { ManifestMirror } from "./manifest-mirror.ts";
export { LEVELS_MAX, type ManifestChange, ManifestView, blocksOf, rangeOf } from "./manifest-view.ts";
export * from "./manifest-entries.ts";
export { Manifest, type ManifestTree } from "./manifest.ts";
export { RUN_END_BLOCKS, runEndBlocksOf } from "./output-room.ts";
export { WORK_MS } from "./pace.ts";
export * from "./plan.ts";
export { type RewriteWishes, Rewrites, occupiedBlocks } from "./rewrite.ts";
export { runCompaction } from "./run.ts";
export type { CompactionPorts } from "./ports.ts";
export { Acceptance, decodeRunEntries, isRunEntry, type SortedRunRecord } from "./sorted-runs/run-entries.ts";
export type { SortedRunChange } from "./sorted-runs/run-table.ts";
export { type Sinking, planSinking } from "./sorted-runs/sinking.ts";
export { WaitingMemtableFlushes } from "./sorted-runs/waiting-memtable-flushes.ts";
export * from "./versions/aside.ts";
export type { Group, Groups } from "./versions/groups.ts";
export type { DatasetBases, VolumeBases } from "./versions/bases.ts";
export {
  type CompactionJobPast,
  PILES_MAX,
  type PlannedPast,
  SPARE_IDS,
  planPast,
} from "./versions/compaction-job-past.ts";
export { GROUP_OVERLAP_MAX, Upkeep, type UpkeepState } from "./versions/upkeep.ts";
export { type Assessment, assessSegment, LOST_KEYS_MAX, type Readers, segmentsOf } from "./damage/assess.ts";
export { planRepair, type RepairNeed, repairNeedOf } from "./damage/plan-repair.ts";
export { runRepair } from "./damage/repair.ts";
