/*
 * The time and the event loop of the thread that uses a device.
 */
import { closeSync, openSync, readSync } from "node:fs";
import { performance } from "node:perf_hooks";
import { monotonicMs } from "@holdfast/environment/real-time";

/** Its second field is the time that the thread has waited for a processor, in nanoseconds (sched-stats.rst of Linux). */
const SCHEDULER_FILE = "/proc/thread-self/schedstat";

/** The time and the event loop of the calling thread. */
export interface CallingThread {
  readonly nowMs: () => number;
  /** How long the loop has waited for events so far. */
  readonly idleMs: () => number;
  /** The number of the present turn. */
  readonly turn: () => number;
  /** How long the thread has waited for a processor so far. Absent if the system does not tell. */
  readonly queuedMs?: () => number;
  readonly close?: () => void;
}

/** This thread; undefined if the runtime does not count its turns. Close it after use. */
export function callingThread(): CallingThread | undefined {
  const { nodeTiming } = performance;
  if ("bun" in process.versions || "deno" in process.versions || !("uvMetricsInfo" in nodeTiming))
    return undefined;
  return {
    nowMs: monotonicMs,
    idleMs: () => nodeTiming.idleTime,
    turn: () => nodeTiming.uvMetricsInfo.loopCount,
    ...openScheduler(),
  };
}

/** One descriptor serves all devices of this thread. */
let scheduler: { readonly descriptor: number; readonly text: Buffer; usersCount: number } | undefined;

function openScheduler(): Pick<CallingThread, "queuedMs" | "close"> {
  try {
    scheduler ??= { descriptor: openSync(SCHEDULER_FILE, "r"), text: Buffer.alloc(64), usersCount: 0 };
  } catch {
    // Waits for a processor then count against the device, and fewer requests block.
    return {};
  }
  const shared = scheduler;
  const { descriptor, text } = shared;
  let [isOpen, queuedMs] = [true, 0];
  shared.usersCount += 1;
  return {
    queuedMs() {
      if (!isOpen) return queuedMs;
      const length = readSync(descriptor, text, 0, text.length, 0);
      return (queuedMs = Number(text.toString("latin1", 0, length).split(" ")[1]) / 1e6 || 0);
    },
    close() {
      isOpen = false;
      shared.usersCount -= 1;
      if (shared.usersCount > 0) return;
      scheduler = undefined;
      closeSync(descriptor);
    },
  };
}
