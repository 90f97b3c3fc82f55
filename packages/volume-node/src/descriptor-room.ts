/*
 * Keeps many volumes from using up the file descriptors of their process. Without free ones, the volumes that are open could neither accept
 * another process nor elect a server, and the program could not accept a request.
 */
import { readdirSync, readFileSync } from "node:fs";

/** Descriptors kept free for one more member and for the application. */
const FREE_MIN = 48;

/** Descriptors kept free for the future connections of each open volume. */
const FREE_PER_VOLUME = 2;

/** The most descriptors that one opening uses at a time. */
const FREE_PER_OPENING = 16;

/** Describes the shortage if this process has too few free descriptors for another member. Undefined if it has enough, or outside Linux. */
export function lackOfDescriptors(volumesCount: number, openingsCount = 0): string | undefined {
  const limit = numberIn("/proc/self/limits", /^Max open files +(\d+)/m);
  const neededCount = FREE_MIN + FREE_PER_VOLUME * volumesCount + FREE_PER_OPENING * openingsCount;
  // The size of the descriptor table is a cheap upper bound on the number of open descriptors.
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
