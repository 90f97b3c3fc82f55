export type { Bucket } from "./buckets/bucket.ts";
export { openBucket } from "./buckets/open-bucket.ts";
export { type BackupSettings, ContinuousBackup, type Outdated, waitMsOf } from "./continuous-backup.ts";
export { ClaimFailedError } from "./restoring/choose-history.ts";
export { hasBackup } from "./restoring/has-backup.ts";
export { type FoundMoment, withMoment } from "./restoring/read-moment.ts";
export { answerWhileStarting } from "./restoring/restore-claim.ts";
