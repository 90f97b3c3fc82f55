export { abandonedJobs } from "./abandoned-jobs.ts";
export { backupStateText } from "./backup-health.ts";
export { type CallTarget, CallTelemetry, type TelemetryApi, type TracedCall } from "./call-telemetry.ts";
export { durabilityOf, durabilityText, type ProcessDurability } from "./durability.ts";
export {
  ageText,
  CALL_TITLES,
  counted,
  formatLatency,
  formatRate,
  formatShare,
  namesText,
  sizeText,
} from "./figures.ts";
export { findTelemetry } from "./find-telemetry.ts";
export { fullnessWarnings } from "./fullness.ts";
export { type DatabaseStatus, healthOf, type ProcessStatus, unknownHealth } from "./health.ts";
export { Monitor } from "./monitor.ts";
export {
  type CacheOverview,
  type LockParty,
  MEMBER_STATES,
  type MemberOverview,
  type MemberRates,
  type Overview,
  type Rates,
  type SpaceOverview,
} from "./overview.ts";
export { limitTexts, shortened, timingText, typesText } from "./queue-words.ts";
export {
  isOverdue,
  type QueueSource,
  type QueueStatus,
  readQueue,
  readQueues,
  readsOfDataset,
  sourceOfMember,
} from "./queues.ts";
export { reused } from "./reused.ts";
export { startTelemetry } from "./telemetry.ts";
export { failureFacts, isThreadDeath, onThreadExit, ThreadDeaths } from "./thread-deaths.ts";
export { isUnfinishedCopy } from "./unfinished-copy.ts";
export { givenLabel, locationOf } from "./volume-names.ts";
export { openTextOf, textOf } from "./warning.ts";
export { hungWarnings, warningsOf } from "./warnings.ts";
export { isProblem, type WorkStatus, workText } from "./work-words.ts";
export { readContents, readWork } from "./work.ts";
