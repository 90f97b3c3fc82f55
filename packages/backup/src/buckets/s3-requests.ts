/* Repeats the requests of a backup after brief failures. Each is safe to repeat, because a key never gets other content. */
import { checkLive, OriginError } from "@holdfast/environment/internal";
import { monotonicMs } from "@holdfast/environment/real-time";
import { BackupError } from "@holdfast/member";
import { ask, type Call, pause, type S3Client, type Sending } from "@holdfast/origins/internal";
import { NoRoomError } from "./bucket.ts";
import type { Patience } from "./patience.ts";

/** The context for the S3 requests of one call of a `Bucket` method. */
export interface S3Call extends Call {
  readonly client: S3Client;
  /** The S3 permission that an access policy must grant for this call. */
  readonly right: string;
  readonly patience: Patience;
}

const WORK = "the request to the bucket";

const INSUFFICIENT_STORAGE = 507;

/** The codes with which servers refuse a write beyond a quota, with 400 or 403. Garage and Backblaze B2 say it only in words. */
const QUOTA_CODE = /^\w*(?:Quota|StorageFull|StorageLimit|InsufficientStorage)\w*$/;

/** Runs `send` until it succeeds, is refused, or the retry policy gives up. */
export async function request<T>(call: S3Call, send: (sending: Sending) => Promise<T>): Promise<T> {
  let failedAtMs: number | undefined;
  for (let failuresCount = 1; ; failuresCount += 1) {
    checkLive(call.signal, WORK);
    let progressAtMs = monotonicMs();
    try {
      return await ask(call.client, call, ({ abortSignal, onProgress }) =>
        send({
          abortSignal,
          onProgress() {
            progressAtMs = monotonicMs();
            onProgress();
          },
        }),
      );
    } catch (error) {
      checkLive(call.signal, WORK);
      if (!(error instanceof OriginError && isOutage(error))) throw backupErrorOf(error);
      failedAtMs ??= monotonicMs();
      const pauseMs = call.patience.pauseAfter({
        failuresCount,
        sinceFirstFailureMs: monotonicMs() - failedAtMs,
        wasSilent: monotonicMs() - progressAtMs > call.silenceMs / 4,
        askedMs: error.facts.retryAfterMs,
      });
      if (pauseMs === undefined) throw backupErrorOf(error);
      await pause(pauseMs, call.signal).catch(() => checkLive(call.signal, WORK));
    }
  }
}

/** Gives an error of the S3 client the code of a backup. Other errors pass unchanged. */
export function backupErrorOf(error: unknown): unknown {
  if (!(error instanceof OriginError)) return error;
  return new (isFull(error) ? NoRoomError : BackupError)(
    isOutage(error) ? "ERR_HOLDFAST_BACKUP_UNAVAILABLE" : "ERR_HOLDFAST_BACKUP_REFUSED",
    error.message,
  );
}

function isFull(error: OriginError): boolean {
  const { status, serverCode = "", noRoomText } = error.facts;
  if (status === INSUFFICIENT_STORAGE) return true;
  return !isOutage(error) && (QUOTA_CODE.test(serverCode) || noRoomText !== undefined);
}

function isOutage(error: OriginError): boolean {
  return error.code === "ERR_HOLDFAST_ORIGIN_UNAVAILABLE";
}
