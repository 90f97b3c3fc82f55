/*
 * Decides whether an interrupted request is given up.
 *
 * The kernel reports every signal, also SIGCHLD and the timers of profilers. Few programs expect EINTR from stat(2), and in a mapped file it becomes SIGBUS.
 * So a request ends only for a signal that asks its program to end. The kernel reports only the first signal, so the caller is polled from then on.
 */
import { readFileSync } from "node:fs";
import { constants } from "node:os";
import { monotonicMs, setInterval, type Timer } from "@holdfast/environment/real-time";

const POLL_MS = 50;

/** A caller whose signals cannot be seen gets its EINTR after this time. */
const UNSEEN_MS = 1000;

/** Any signal that is fatal for the program shows as SIGKILL. */
const ENDING_MASK = (["SIGHUP", "SIGINT", "SIGQUIT", "SIGKILL", "SIGTERM"] as const).reduce(
  (mask, name) => mask | (1n << BigInt(constants.signals[name] - 1)),
  0n,
);

/** Calls `giveUp` when thread `pid` is asked to end. Clear the returned interval when the request is over. */
export function watchInterrupted(pid: number, giveUp: () => void): Timer {
  const startedMs = monotonicMs();
  return setInterval(() => {
    if (isAskedToEnd(pid) ?? monotonicMs() - startedMs >= UNSEEN_MS) giveUp();
  }, POLL_MS);
}

/** Undefined for a thread of another PID namespace, or one that /proc hides. */
function isAskedToEnd(pid: number): boolean | undefined {
  try {
    const pending = readFileSync(`/proc/${pid}/status`, "latin1").matchAll(/^(?:Sig|Shd)Pnd:\s*(\w+)/gm);
    return [...pending].some(([, mask]) => (BigInt(`0x${mask}`) & ENDING_MASK) !== 0n);
  } catch {
    return undefined;
  }
}
