/*
 * Guards: shells that end the children of a process when that is killed. A guard names its process in a word of its command line, so a
 * server finds it without any record. A false guard does little harm: the locks of a dead process then last until its lease ends.
 */
import { readdirSync, readFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import type { ProcessIdentity } from "@holdfast/environment";
import { codeOf } from "@holdfast/environment/stable";
import { nextTurn } from "@holdfast/environment/real-time";
import { statFields } from "@holdfast/host/stable";

/** A guard's word is this, the number of its process, a dot, and the start time of that process. */
export const GUARD_WORD_PREFIX = "holdfast-guard-of-";

/** Names that are read in one turn of the event loop: a few milliseconds. */
const NAMES_PER_TURN = 200;

/** There is no /proc, the process has ended, or it is hidden from this user. */
const UNSEEN: ReadonlySet<unknown> = new Set(["ENOENT", "ESRCH", "EACCES", "EPERM"]);

/** The argument by which a `/bin/sh` declares itself the guard of a process. */
export function guardWordOf({ pid, startTime }: Pick<ProcessIdentity, "pid" | "startTime">): string {
  return `${GUARD_WORD_PREFIX}${pid}.${startTime}`;
}

/** See `Processes.hasGuard`. A failure to look counts as a guard, so the lease decides. */
export async function hasGuard(process: ProcessIdentity): Promise<boolean> {
  try {
    const pids = readdirSync("/proc").filter((name) => /^\d+$/.test(name));
    for (const [index, pid] of pids.entries()) {
      if (index % NAMES_PER_TURN === NAMES_PER_TURN - 1) await nextTurn();
      if (await isGuard(pid, guardWordOf(process))) return true;
    }
    return false;
  } catch (error) {
    return !UNSEEN.has(codeOf(error));
  }
}

async function isGuard(pid: string, word: string): Promise<boolean> {
  try {
    if (readFileSync(`/proc/${pid}/comm`, "latin1") !== "sh\n") return false;
    // Reading the command line of a process that hangs in the kernel may hang too. Only that read needs the thread pool, which may be full.
    const mayHang = statFields(readFileSync(`/proc/${pid}/stat`, "latin1"))[0] === "D";
    const path = `/proc/${pid}/cmdline`;
    return (mayHang ? await readFile(path, "latin1") : readFileSync(path, "latin1"))
      .split("\0")
      .includes(word);
  } catch (error) {
    if (UNSEEN.has(codeOf(error))) return false;
    throw error;
  }
}
