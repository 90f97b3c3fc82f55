/* What `loadBackup` gives. */
export { BackupBegin, BackupFrame, SavedDataset, SavedStore } from "./backup-format.ts";
export { readBackup } from "./backup-reader.ts";
export { writeRestingBackup } from "./resting-backup.ts";
export { restoreBackup } from "./restore-backup.ts";
export { writeBackup } from "./write-backup.ts";
