import { BackupError } from "@holdfast/member";
import type { Bucket } from "./bucket.ts";
import { FolderBucket } from "./folder-bucket.ts";

/** Opens the path of a folder. It sends no request. @throws {@link BackupError} `ERR_HOLDFAST_BACKUP_REFUSED` */
export async function openBucket(address: string): Promise<Bucket> {
  if (/^[a-z][a-z\d+]+:/i.test(address))
    throw new BackupError("ERR_HOLDFAST_BACKUP_REFUSED", "the address of a backup is the path of a folder");
  return new FolderBucket(address);
}
