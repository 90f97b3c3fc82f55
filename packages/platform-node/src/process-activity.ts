/*
 * Whether a silent process of this kernel is stopped, sleeps, or lacks a processor, by its files in /proc (proc_pid_stat(5)).
 *
 * The files are read on the calling thread. They come from the kernel's memory, and the answer is needed when threads are scarce.
 */
import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import type { ProcessActivity, ProcessIdentity } from "@holdfast/environment";
import { codeOf, unlessThrown } from "@holdfast/environment/stable";
import { parseProcessStat, statFields, threadOf } from "@holdfast/host/stable";

/** /proc counts processor time in hundredths of a second. */
const TICK_MS = 10;

/** The places of `utime` and `stime` among the {@link statFields}. */
const [USER_TICKS, KERNEL_TICKS] = [11, 12];

/**
 * Undefined if the process has ended or is hidden, and for the calling thread: what runs there is no later than the caller. Also undefined if
 * it runs in another network namespace: a broken network may be the cause of its silence, however busy it is.
 */
export function activityOf(process: ProcessIdentity, own: ProcessIdentity): ProcessActivity | undefined {
  const { thread, startTime } = threadOf(process) ?? { thread: process.pid, startTime: process.startTime };
  const caller = threadOf(own)?.thread ?? own.pid;
  if (thread === caller) return undefined;
  const folder = `/proc/${process.pid}`;
  try {
    const found = parseProcessStat(readFileSync(`${folder}/task/${thread}/stat`, "latin1"));
    if (found.startTime !== startTime || found.state === "Z" || found.state === "X") return undefined;
    const fields = statFields(readFileSync(`${folder}/stat`, "latin1"));
    const ranMs = TICK_MS * (Number(fields[USER_TICKS]) + Number(fields[KERNEL_TICKS]));
    if (found.state === "T" || found.state === "t") return { state: "stopped", ranMs };
    if (hasOtherNetwork(folder)) return undefined;
    // An event loop also sleeps while a thread of the pool waits for a processor.
    const isRunnable =
      found.state === "R" ||
      readdirSync(`${folder}/task`).some(
        (other) => Number(other) !== caller && isThreadRunnable(`${folder}/task/${other}`),
      );
    return { state: isRunnable ? "runnable" : "waiting", ranMs };
  } catch (error) {
    // It has ended, the system has no /proc or hides the process, or this process has no free descriptor.
    if (codeOf(error) === undefined) throw error;
    return undefined;
  }
}

/** False if that cannot be told: the namespaces of another user's process are hidden (namespaces(7)). */
function hasOtherNetwork(folder: string): boolean {
  try {
    return readlinkSync(`${folder}/ns/net`) !== readlinkSync("/proc/self/ns/net");
  } catch (error) {
    if (codeOf(error) === undefined) throw error;
    return false;
  }
}

function isThreadRunnable(folder: string): boolean {
  return (
    unlessThrown(() => statFields(readFileSync(`${folder}/stat`, "latin1"))[0] === "R", "ENOENT", "ESRCH") ??
    false
  );
}
