/* The exports that `loadBackup` resolves with. */
export { BackupBegin, BackupFrame, SavedDataset, SavedStore } from "../backup/backup-format.ts";
export { readBackup } from "../backup/backup-reader.ts";
export { writeRestingBackup } from "../resting/resting-backup.ts";
export { restoreBackup } from "../restoring/restore-backup.ts";
export { writeBackup } from "../backup/write-backup.ts";
