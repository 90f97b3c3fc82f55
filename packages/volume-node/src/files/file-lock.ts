/*
 * The right to make a volume on a file: one process at a time has it.
 *
 * Writing a file's zeros takes minutes, and until then it looks like any empty file. So a process that makes a volume first locks the
 * file itself (flock(2)). The lock applies to every process of this host, in other containers too, and is released however the process
 * ends. Node.js has no call for it; `flock` of util-linux or BusyBox locks a descriptor that it is given, and the lock stays with that
 * descriptor. Without that program, files are not locked.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import {
  closeDescriptor,
  openDescriptor,
  realPath,
  statDescriptor,
  statPath,
} from "@holdfast/block-device/internal";
import { OWNER_MODE } from "@holdfast/environment/internal";
import { isSameFile, unlink } from "@holdfast/host/internal";
import { handOver } from "./ownership.ts";

/** Exit code of `flock` when another process has the lock. */
const IS_LOCKED = 1;

/** Replaces a closed descriptor, whose number may be reused for another file. Calls on this value fail with EBADF. */
const NO_DESCRIPTOR = 2 ** 31 - 1;

/** A file that this process may make a volume on. */
export interface FileLock {
  /** False where files cannot be locked: other processes may have a lock too. */
  readonly isLocked: boolean;
  /** The descriptor that has the lock. */
  readonly file: number;
  /** Removes the file if this lock created it. Never removes a link to it, or a file that has replaced it. */
  remove(): Promise<void>;
  /** Releases the lock. */
  release(): Promise<void>;
}

/**
 * Locks a file, and makes it with `mode` if it is absent; nothing is written to one that is there.
 *
 * @returns "taken" while another process makes a volume there; undefined when the file cannot be opened, which its next use reports.
 */
export async function tryLockFile(
  path: string,
  { isAbsent, mode = OWNER_MODE }: { readonly isAbsent: boolean; readonly mode?: number },
): Promise<FileLock | "taken" | undefined> {
  const file = await openFile(path, isAbsent ? "a" : "r+", mode);
  if (file === undefined) return undefined;
  try {
    const outcome = await lock(file);
    if (outcome !== "taken" && (await isAt(path, file))) {
      // Since the first check, another process may have created the file and a volume on it.
      const isMade = isAbsent && (await statDescriptor(file)).size === 0n;
      const ownPath = await realPath(path);
      if (isMade) await handOver(ownPath);
      let released: Promise<void> | undefined;
      return {
        isLocked: outcome === "locked",
        get file() {
          return released === undefined ? file : NO_DESCRIPTOR;
        },
        remove: async () => {
          if (isMade && (await isAt(ownPath, file))) await unlink(ownPath);
        },
        release: () => (released ??= closeDescriptor(file)),
      };
    }
  } catch (error) {
    await closeDescriptor(file);
    throw error;
  }
  await closeDescriptor(file);
  return "taken";
}

async function openFile(path: string, flags: "a" | "r+", mode: number): Promise<number | undefined> {
  try {
    return await openDescriptor(path, flags, mode);
  } catch {
    // The next opening reports the error, with advice.
    return undefined;
  }
}

async function lock(file: number): Promise<"locked" | "taken" | "impossible"> {
  try {
    const locking = spawn("flock", ["-x", "-n", "3"], { stdio: ["ignore", "ignore", "ignore", file] });
    await once(locking, "exit");
    if (locking.exitCode === IS_LOCKED) return "taken";
    return locking.exitCode === 0 ? "locked" : "impossible";
  } catch {
    // There is no such program.
    return "impossible";
  }
}

/** False for a file that was removed, or replaced, since it was opened. */
async function isAt(path: string, file: number): Promise<boolean> {
  try {
    const [found, own] = await Promise.all([statPath(path), statDescriptor(file)]);
    return isSameFile(found, own);
  } catch {
    return false;
  }
}
