/*
 * Keeps many volumes from using up the file descriptors of their process. Without free ones, the volumes that are open could neither accept
 * another process nor elect a server, and the program could not accept a request.
 */
import { readdirSync, readFileSync } from "node:fs";

/** For one more member, and for the program. */
const FREE_MIN = 48;

/** For connections that an open volume may yet need. */
const FREE_PER_VOLUME = 2;

/** The most that an opening takes at one time. */
const FREE_PER_OPENING = 16;

/** Says what is missing if a process with so many volumes should not start another member. Only Linux tells. */
export function lackOfDescriptors(volumesCount: number, openingsCount = 0): string | undefined {
  const limit = numberIn("/proc/self/limits", /^Max open files +(\d+)/m);
  const neededCount = FREE_MIN + FREE_PER_VOLUME * volumesCount + FREE_PER_OPENING * openingsCount;
  // The size of the kernel's table is quicker to read, and is never below the count.
  const tableSize = numberIn("/proc/self/status", /^FDSize:\s+([1-9]\d*)/m);
  if (limit === undefined || tableSize === undefined || tableSize + neededCount <= limit) return undefined;
  const usedCount = readdirSync("/proc/self/fd").length;
  if (usedCount + neededCount <= limit) return undefined;
  return `this process uses ${usedCount} of its ${limit} file descriptors, and ${neededCount} must stay free for its ${volumesCount} databases`;
}

function numberIn(path: string, pattern: RegExp): number | undefined {
  try {
    const found = pattern.exec(readFileSync(path, "latin1"))?.[1];
    return found === undefined ? undefined : Number(found);
  } catch {
    // There is no such file, or no descriptor for it. An opening then fails with the system's own error.
    return undefined;
  }
}
