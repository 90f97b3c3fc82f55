/* Reads information about processes from `/proc` (proc(5)). */
import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { unlessThrown } from "@holdfast/environment/internal";

/** A process that runs. */
export interface LiveProcess {
  readonly pid: number;
  readonly group: number;
  readonly session: number;
}

/** The process has ended, belongs to another user, or lacks the descriptor. */
const HIDDEN: readonly string[] = ["ENOENT", "ESRCH", "EACCES", "EPERM"];

/** False without `/proc`, or with that of another namespace, whose numbers would lead to other processes. */
export function hasProcessTable(): boolean {
  return unlessHidden(() => readlinkSync("/proc/self")) === String(process.pid);
}

/** All processes that this one can see. */
export function liveProcesses(): readonly LiveProcess[] {
  return readdirSync("/proc").flatMap((name) =>
    /^\d+$/.test(name) ? (liveProcess(Number(name)) ?? []) : [],
  );
}

/** Undefined also for a zombie, which stays for ever in a container whose first process reaps none. */
export function liveProcess(pid: number): LiveProcess | undefined {
  const stat = unlessHidden(() => readFileSync(`/proc/${pid}/stat`, "latin1"));
  if (stat === undefined) return undefined;
  // The name before these fields may have spaces and brackets.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  const [state, , group, session] = fields;
  const threadCount = Number(fields[17]);
  const hasEnded = (state === "Z" || state === "X") && threadCount <= 1;
  return hasEnded ? undefined : { pid, group: Number(group), session: Number(session) };
}

/** The name of the file that a process has open under this number. */
export function fileOf(pid: number, descriptor: number): string | undefined {
  return unlessHidden(() => readlinkSync(`/proc/${pid}/fd/${descriptor}`));
}

/** True if the process was started with this `NAME=VALUE`. */
export function hasVariable(pid: number, entry: string): boolean {
  return unlessHidden(() => readFileSync(`/proc/${pid}/environ`).includes(entry)) ?? false;
}

/** Undefined if `/proc` hides or lacks the file. */
export function unlessHidden<T>(read: () => T): T | undefined {
  return unlessThrown(read, ...HIDDEN);
}
