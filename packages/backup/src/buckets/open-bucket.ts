import { isRangeError, OriginError } from "@holdfast/environment/internal";
import { BackupError } from "@holdfast/member";
import { openClient, s3SettingsOf, staysInside } from "@holdfast/origins/internal";
import type { Bucket } from "./bucket.ts";
import { FolderBucket } from "./folder-bucket.ts";
import { S3Bucket } from "./s3-bucket.ts";

/** How a bucket is used. */
export interface BucketOptions {
  /** The location of the database that is backed up. A folder within it is refused. */
  readonly database?: string | undefined;
  /** A call fails after this time without progress. */
  readonly silenceMs?: number | undefined;
}

/** A scheme, also a mistyped one. A single letter is a drive of Windows. */
const LIKE_A_URL = /^\s*(?:[a-z][a-z\d+]+:|s3\/\/)/i;

/** Opens `s3://BUCKET/PREFIX` or the path of a folder. It sends no request. @throws {@link BackupError} `ERR_HOLDFAST_BACKUP_REFUSED` */
export async function openBucket(
  address: string,
  { database, silenceMs }: BucketOptions = {},
): Promise<Bucket> {
  if (/^s3:/i.test(address)) return await openS3(address, silenceMs);
  if (LIKE_A_URL.test(address) || address === "" || address.includes("\0"))
    throw refusal("it must be s3://BUCKET/PREFIX, optionally with ?endpoint=URL, or the path of a folder");
  const folder = new FolderBucket(address, silenceMs);
  if (database !== undefined && (await folder.liesWithin(database)))
    throw refusal(
      `${folder.address} would be lost with the folder of the database; choose a folder on another disk`,
    );
  return folder;
}

async function openS3(address: string, silenceMs: number | undefined): Promise<Bucket> {
  if (/^s3:\/\/[^/]*(?::.*)?@|[?&][\w-]*(?:key|secret|token)[\w-]*=/is.test(address))
    throw refusal("it must have no credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
  try {
    const settings = s3SettingsOf(address, { silenceMs });
    // Some servers would store such keys under other names, which no listing of the prefix shows.
    if (!staysInside(settings.prefix) || /^\/|\/\//.test(settings.prefix))
      throw refusal('no part of its prefix may be empty, "." or ".."');
    return new S3Bucket(await openClient(settings), settings);
  } catch (cause) {
    throw isRangeError(cause) || cause instanceof OriginError ? refusal(cause.message, { cause }) : cause;
  }
}

/** A malformed address may hold a secret, so the message does not quote it. */
function refusal(why: string, options?: ErrorOptions): BackupError {
  return new BackupError(
    "ERR_HOLDFAST_BACKUP_REFUSED",
    `cannot use the address of the backup: ${why}`,
    options,
  );
}
