/* Repeats the requests of a backup after brief failures. Each is safe to repeat, because a key never gets other content. */
import { checkLive, hasCode, OriginError } from "@holdfast/environment/internal";
import { monotonicMs } from "@holdfast/environment/real-time";
import { BackupError } from "@holdfast/member";
import { ask, type Call, pause, type S3Client, type Sending } from "@holdfast/origins/internal";

/** One call of a bucket. */
export interface S3Call extends Call {
  readonly client: S3Client;
  /** The action that a policy must allow. */
  readonly right: string;
}

/** The pauses between attempts. A longer outage is reported, and the next round tries again. */
const PAUSES_MS = [50, 250, 900];

const WORK = "the request to the bucket";

/** Runs `send` until it succeeds, is refused, or has used up its attempts. */
export async function request<T>(call: S3Call, send: (sending: Sending) => Promise<T>): Promise<T> {
  for (let attempt = 0; ; attempt += 1) {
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
      const pauseMs = PAUSES_MS[attempt];
      // Further attempts would multiply the limit on silence.
      const wasSilent = monotonicMs() - progressAtMs > call.silenceMs / 4;
      if (pauseMs === undefined || wasSilent || !isOutage(error)) throw backupErrorOf(error, call);
      await pause(pauseMs, call.signal).catch(() => checkLive(call.signal, WORK));
    }
  }
}

/** Gives an error of the S3 client the code of a backup. Other errors pass unchanged. */
export function backupErrorOf(error: unknown, { right }: S3Call): unknown {
  if (!(error instanceof OriginError)) return error;
  const { message, facts } = error;
  if (isOutage(error)) return new BackupError("ERR_HOLDFAST_BACKUP_UNAVAILABLE", message);
  return new BackupError(
    "ERR_HOLDFAST_BACKUP_REFUSED",
    facts.status === 403 ? `${message} (the request needs ${right})` : message,
  );
}

function isOutage(error: unknown): boolean {
  return hasCode(error, "ERR_HOLDFAST_ORIGIN_UNAVAILABLE");
}
