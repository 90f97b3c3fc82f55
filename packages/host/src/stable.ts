/* The undocumented names that the standalone packages need. They depend on this package by a range, so these names keep their types and behaviour. */
export { flushDrive, prepareDriveFlush } from "./drive-flush.ts";
export { isSameFile } from "./file-identity.ts";
export { syncFile } from "./flush.ts";
export { killGroup } from "./kill-group.ts";
export { isShown } from "./linux/process-end.ts";
export {
  namespaceOf,
  parseProcessStat,
  type ProcessStat,
  statFields,
  threadOf,
} from "./linux/process-identity.ts";
export { despiteHolds, open, unlink } from "./patient-files.ts";
export { isThere } from "./posix.ts";
