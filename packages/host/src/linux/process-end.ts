/*
 * Whether a process of this host is gone, by what Linux says of it.
 *
 * "Gone" must never be said of a process that may still write. So each doubt is a no: another boot, another namespace of process
 * ids or of time, a process that this user may not look at, a /proc that shows somebody else's processes. A process
 * whose main thread has ended is there as long as any other thread of it is: one may hang in a write.
 *
 * A worker thread that was terminated is gone while its process lives: Node.js ends such a thread only when the requests that it
 * made are done. Killed with its process it ends at once, and a thread that writes for it may hang; that one keeps its SIGKILL pending
 * until it has left the kernel.
 *
 * The files come from the kernel's memory. They are read on the calling thread, because the thread pool may be full.
 */
import { readdirSync, readFileSync } from "node:fs";
import type { ProcessIdentity } from "@holdfast/environment";
import { unlessThrown } from "@holdfast/environment/stable";
import { isThere } from "../posix.ts";
import {
  namespaceOf,
  parseProcessStat,
  type ProcessStat,
  type ThreadIdentity,
  threadOf,
} from "./process-identity.ts";

/** The bit of SIGKILL, signal 9, in the masks of `/proc/PID/status`. */
const SIGKILL_BIT = 1n << 8n;

/** True if the numbers of this identity mean the same here. */
export function isShown(process: ProcessIdentity, own: ProcessIdentity): boolean {
  const isOurs = process.bootId === own.bootId && namespaceOf(process) === namespaceOf(own);
  return isOurs && own.bootId !== "" && process.pid > 0;
}

/** See `HostProcesses.isGone`. */
export function isGone(process: ProcessIdentity, own: ProcessIdentity): boolean {
  if (!isShown(process, own)) return false;
  if (!isThere(process.pid)) return true;
  const thread = threadOf(process);
  try {
    return thread === undefined ? isProcessGone(process) : isThreadGone(process.pid, thread);
  } catch {
    // It went while it was looked at, or it may not be looked at.
    return !isThere(process.pid);
  }
}

function isProcessGone({ pid, startTime }: ProcessIdentity): boolean {
  const stat = statOf(`/proc/${pid}`);
  if (stat.startTime !== startTime) return true;
  if (stat.state !== "Z" && stat.state !== "X") return false;
  const threads = readdirSync(`/proc/${pid}/task`);
  return threads.length === 1;
}

function isThreadGone(pid: number, { thread, startTime }: ThreadIdentity): boolean {
  const tasks = `/proc/${pid}/task`;
  const before = readdirSync(tasks);
  const found = unlessThrown(() => statOf(`${tasks}/${thread}`), "ENOENT", "ESRCH");
  // A later thread may have its number.
  if (found?.startTime === startTime) return false;
  // A list breaks off where a thread ends while it is read: two that are equal are whole.
  const threads = readdirSync(tasks);
  if (threads.join() !== before.join()) return false;
  // Looked at only now: what was killed together with the thread was so before the thread was gone.
  return !threads.some((other) => isBeingKilled(`${tasks}/${other}`));
}

/** A thread that has ended meanwhile writes nothing any more. */
function isBeingKilled(directory: string): boolean {
  const status = unlessThrown(() => readFileSync(`${directory}/status`, "utf8"), "ENOENT", "ESRCH");
  return status !== undefined && hasKillPending(status);
}

/**
 * True if a thread was sent SIGKILL and has not left the kernel since, by its `/proc/PID/task/TID/status`.
 *
 * @throws RangeError when the text does not tell.
 */
export function hasKillPending(status: string): boolean {
  const pending = /^SigPnd:\s*([0-9a-f]+)$/m.exec(status)?.[1];
  if (pending === undefined) throw new RangeError("the text is not in the format of /proc/PID/status");
  return (BigInt(`0x${pending}`) & SIGKILL_BIT) !== 0n;
}

function statOf(directory: string): ProcessStat {
  return parseProcessStat(readFileSync(`${directory}/stat`, "utf8"));
}
