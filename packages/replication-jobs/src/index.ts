export {
  type KnownDataset,
  type KnownReplicationJob,
  ReplicationJobStates,
  stateFolder,
  targetsOf,
  wasKilled,
  withTargets,
} from "./jobs/job-state.ts";
export { doubtOf, type KnownTarget } from "./jobs/job-targets.ts";
export {
  checkJobName,
  JOB_FIELDS,
  readJob,
  type ReplicationJob,
  type ReplicationJobValues,
} from "./jobs/replication-job.ts";
export type { SidePruning } from "./jobs/prune-dataset.ts";
export { JobBusyError, recordRun } from "./jobs/record-run.ts";
export { resetDataset, setDatasetAside } from "./jobs/resolve-conflict.ts";
export {
  type DatasetResult,
  type ReplicationJobPorts,
  type ReplicationJobReport,
  type ReplicationJobRunOptions,
  runJob,
} from "./jobs/run-job.ts";
export { repeat, ReplicationJobAlarm } from "./jobs/schedule.ts";
export { withHooks } from "./jobs/snapshot-hooks.ts";
export { checkConfined, type JoinWords, readJoinRequest, readJoinSettings } from "./sides/joined-side.ts";
export { joinMeeting } from "./sides/meeting.ts";
export { openLocalSide } from "./sides/open-local-side.ts";
export { openSide } from "./sides/open-side.ts";
export { type Client, serveClients } from "./sides/serve-clients.ts";
export {
  parseLocalSide,
  parseSideAddress,
  parseTargetAddress,
  type VolumeSide,
} from "./sides/side-address.ts";
export { targetMount } from "./sides/target-mount.ts";
