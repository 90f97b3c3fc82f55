/* For the packages of this repository: the documented names and all others. Any release may change the others. */
export * from "./index.ts";
export { NoRoomError } from "./buckets/bucket.ts";
export type { MomentChoice } from "./restoring/choose-history.ts";
export { type HistoryMoments, listMoments, newestRestorableMs } from "./restoring/list-moments.ts";
export { verifyMoments } from "./restoring/verify-moments.ts";
export * from "./format/entries.ts";
export * from "./format/names.ts";
export * from "./format/piece-file.ts";
export * from "./restoring/backup-stream.ts";
export { Chains, listTail } from "./history/chains.ts";
export { TIMES } from "./history/questions.ts";
export { surveyAddress } from "./history/survey.ts";
export { dueMerge, MERGED_COUNT, writeMerged } from "./sending/merging.ts";
