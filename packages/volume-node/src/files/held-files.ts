/*
 * Finds the descriptor through which a process has a file open.
 *
 * A process with many volumes has thousands of descriptors, and each volume asks for its own. So one search caches all descriptors that
 * it has examined. Only a descriptor that leads to the file at this moment is ever returned.
 */
import { stat } from "node:fs/promises";
import type { ProcessIdentity } from "@holdfast/environment";
import { openFilesOf } from "@holdfast/platform-node/internal";

/** The most processes in the cache. Usually fewer share volumes with this one. */
const PROCESSES_MAX = 64;

/** By process id: the file that each descriptor had when it was last seen. */
const seen: Map<number, Map<string, string | undefined>> = new Map();

/** True if that process has the file at `path` open. False also where that cannot be told. */
export async function holdsFile(process: ProcessIdentity, path: string): Promise<boolean> {
  const wanted = await fileAt(path);
  if (wanted === undefined) return false;
  const known = seen.get(process.pid) ?? new Map<string, string | undefined>();
  for (const [descriptor, file] of known)
    if (file === wanted && (await fileAt(descriptor)) === wanted) return true;
  const descriptors = (await openFilesOf(process)) ?? [];
  if (seen.size >= PROCESSES_MAX) seen.clear();
  seen.set(process.pid, known);
  // Try uncached descriptors first: a file that no earlier search found was probably opened since.
  const unknown = descriptors.filter((descriptor) => !known.has(descriptor));
  for (const descriptor of [...unknown, ...descriptors.filter((each) => known.has(each)).toReversed()]) {
    const file = await fileAt(descriptor);
    known.set(descriptor, file);
    if (file === wanted) return true;
  }
  return false;
}

/** Identifies a file by device and inode. Undefined if it cannot be examined, for example because its descriptor was closed. */
async function fileAt(path: string): Promise<string | undefined> {
  const facts = await stat(path, { bigint: true }).catch(() => undefined);
  return facts && `${facts.dev}:${facts.ino}`;
}
