/* For the packages of this repository: the documented names and all others. Any release may change the others. */
export * from "./index.ts";
export { isSameFile } from "./file-identity.ts";
export { killGroup } from "./kill-group.ts";
export { parseMountTable } from "./macos.ts";
export { despiteHolds, link, open, rename, rm, truncate, unlink } from "./patient-files.ts";
export { isThere, mountAt, ownHostName } from "./posix.ts";
export { hasKillPending, isShown } from "./linux/process-end.ts";
export { namespaceOf, parseProcessStat } from "./linux/process-identity.ts";
export { absentMount } from "./linux/absent-mount.ts";
export { parseMountInfo } from "./linux/mount-info.ts";
export { syncFile, syncFileData } from "./flush.ts";
export { type ProgramOptions, type ProgramResult, runProgram } from "./run-program.ts";
