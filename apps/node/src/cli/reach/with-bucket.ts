/* How a command reaches the address of a continuous backup. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { type Bucket, openBucket } from "@holdfast/backup";
import { type Logger, messageOf, SILENT_LOGGER } from "@holdfast/environment/internal";
import { BackupError } from "@holdfast/member";
import { locationOf } from "@holdfast/monitoring";
import { UsageError } from "@holdfast/text";
import { VOLUME_NAME } from "@holdfast/volume/internal";
import { printWarning } from "../output/output.ts";

/** Runs `use` with the bucket, and closes it. `url` is the volume that is sent there. */
export async function withBucket<T>(
  { address, url }: { readonly address: string; readonly url?: string },
  use: (bucket: Bucket) => Promise<T>,
): Promise<T> {
  if (existsSync(join(address, VOLUME_NAME)))
    throw new UsageError(
      `${address} is the folder of a database, and not of a backup: see the order of the arguments; "holdfast check" verifies a database`,
    );
  const bucket = await openBucket(address, { database: url && locationOf(url) });
  return await use(bucket).finally(() => bucket.close());
}

/** The error for an address that answers, and has no history. */
export function noBackupIn({ address }: Bucket): BackupError {
  return new BackupError(
    "ERR_HOLDFAST_BACKUP_MISSING",
    `${address} holds no continuous backup: check the address`,
  );
}

/** Prints the warnings of a backup with their causes. A failed step is left out, because it becomes the command's error. */
export function backupWarnings(isJson: boolean): Logger {
  const warn = (
    { event, err, history }: Partial<Record<"event" | "err" | "history", unknown>>,
    message: string,
  ): void => {
    const text = typeof history === "string" ? `${message} (history ${history})` : message;
    if (event !== "backup.failed")
      printWarning(isJson, err === undefined ? text : `${text}: ${messageOf(err)}`);
  };
  return { ...SILENT_LOGGER, warn };
}
