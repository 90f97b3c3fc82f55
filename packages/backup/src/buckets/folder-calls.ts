/*
 * Calls to the file system of a backup folder. A call to a hanging mount cannot be cancelled, and blocks one of the four
 * threads in the pool of Node.js, which the database needs too. So the concurrent calls are limited, and a hanging call
 * counts against the limit even after its caller has given up.
 */
import {
  checkLive,
  hasCode,
  isOutOfSpace,
  HoldfastError,
  messageOf,
  onAbort,
  Semaphore,
  unlessAborted,
} from "@holdfast/environment/internal";
import { clearTimeout, setTimeout } from "@holdfast/environment/real-time";
import { BackupError } from "@holdfast/member";
import { NoRoomError } from "./bucket.ts";

/** The context for the file system calls of one call of a `Bucket` method. */
export interface FolderCall {
  readonly address: string;
  readonly silenceMs: number;
  readonly signal: AbortSignal | undefined;
}

/**
 * Limits the concurrent file system calls to backup folders. All folders share the limit, because many databases may
 * have theirs on one mount.
 */
const slots = new Semaphore(2);

/** The time-outs of the calls that wait for a slot. They restart whenever a call finishes, because the disk is then responding. */
const queued = new Set<ReturnType<typeof setTimeout>>();

function restartTimers(): void {
  for (const timer of queued) timer.refresh();
}

/**
 * Runs file system work under the limit on concurrent calls to backup folders. The wait for a free slot has no
 * time-out.
 */
export function inSlot<T>(work: () => Promise<T>, signal?: AbortSignal): Promise<T> {
  return slots.run(() => work().finally(restartTimers), signal);
}

/** Runs `work`, which makes one system call at a time. */
export async function onDisk<T>(
  { address, silenceMs, signal }: FolderCall,
  work: () => Promise<T>,
): Promise<T> {
  const wait = new AbortController();
  const timer = setTimeout(() => wait.abort(), silenceMs);
  const unwatch = onAbort(signal, () => wait.abort());
  const lead = `cannot use the backup folder ${address}`;
  const begin = (): Promise<T> => {
    queued.delete(timer);
    return work();
  };
  queued.add(timer);
  try {
    wait.signal.throwIfAborted();
    return await unlessAborted(inSlot(begin, wait.signal), wait.signal, () => wait.signal.reason);
  } catch (cause) {
    checkLive(signal, "the call to the backup folder");
    if (wait.signal.aborted)
      throw new BackupError(
        "ERR_HOLDFAST_BACKUP_UNAVAILABLE",
        `${lead}: the disk was silent for ${silenceMs} ms`,
      );
    if (cause instanceof HoldfastError || !Reflect.has(Object(cause), "syscall")) throw cause;
    const code = hasCode(cause, "EACCES", "EPERM", "EROFS", "ENOTDIR", "ELOOP", "ENAMETOOLONG")
      ? "ERR_HOLDFAST_BACKUP_REFUSED"
      : "ERR_HOLDFAST_BACKUP_UNAVAILABLE";
    const said = isOutOfSpace(cause)
      ? `its disk or its quota is full (${messageOf(cause)})`
      : messageOf(cause);
    const reason = hasCode(cause, "ENOENT") ? "it does not exist; is its disk mounted?" : said;
    const Failure = isOutOfSpace(cause) ? NoRoomError : BackupError;
    throw new Failure(code, `${lead}: ${reason}`, { cause });
  } finally {
    queued.delete(timer);
    clearTimeout(timer);
    unwatch();
  }
}
