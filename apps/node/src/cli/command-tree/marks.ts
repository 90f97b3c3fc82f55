/*
 * Marks that the processes of a command tree inherit, so that they can be found after their parents have ended. Node.js cannot adopt orphans.
 */
import { randomUUID } from "node:crypto";
import { openSync, unlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** A socket. Its other end closes with the last process that has it, also one that `/proc` does not show. Scripts use lower numbers. */
export const PRESENCE_DESCRIPTOR = 40;

/** A deleted file, which distinguishes the processes of one command tree from all others. */
export const MARK_DESCRIPTOR = 41;

/** Marks the children of programs that close descriptors. A nested `holdfast lock` replaces all marks, and manages its own command tree. */
export const MARK_VARIABLE = "HOLDFAST_LOCK_JOB";

/** The marks of one command tree. */
export interface CommandTreeMarks {
  /** The value of the variable, and part of the file's name. */
  readonly id: string;
  /** This process's descriptor of the file; undefined if none could be made. */
  readonly file: number | undefined;
}

/** New marks. The caller closes the file. */
export function makeMarks(warn: (message: string) => void): CommandTreeMarks {
  const id = randomUUID();
  let failure: unknown;
  // A container with a read-only root has only the second.
  for (const folder of [tmpdir(), "/dev/shm"]) {
    const path = join(folder, `holdfast-lock-${id}`);
    try {
      const file = openSync(path, "ax", 0o600);
      unlinkSync(path);
      return { id, file };
    } catch (error) {
      failure ??= error;
    }
  }
  warn(`children that start a session of their own will get no signals: ${String(failure)}`);
  return { id, file: undefined };
}
