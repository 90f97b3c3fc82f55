/*
 * The files that a process of this host has open.
 */
import { readFile, readdir, readlink } from "node:fs/promises";
import { dirname, isAbsolute, join } from "node:path";
import type { ProcessIdentity } from "@holdfast/environment";
import { namespaceOf, parseProcessStat, threadOf } from "@holdfast/host/stable";
import { nodeProcesses } from "./node-processes.ts";

/** A process with more open files is not looked through. */
const OPEN_FILES_MAX = 16_384;

/**
 * Paths that lead to each file, disk, socket and whatever else a living process has open; a worker thread's are those of its process.
 * What is open before the call and after it is among them.
 *
 * Undefined where that cannot be told: a process of another host or namespace, of another user, one that is gone, one with too many.
 */
export async function openFilesOf(process: ProcessIdentity): Promise<readonly string[] | undefined> {
  const { own } = nodeProcesses;
  const isOurs = process.bootId === own.bootId && namespaceOf(process) === namespaceOf(own);
  if (!isOurs || own.bootId === "" || process.pid <= 0) return undefined;
  const folder = `/proc/${process.pid}`;
  const thread = threadOf(process);
  const life = thread === undefined ? folder : `${folder}/task/${thread.thread}`;
  try {
    const names = await readdir(`${folder}/fd`);
    // Looked at afterwards: the list is that of this process if it is still there.
    const { state, startTime } = parseProcessStat(await readFile(`${life}/stat`, "utf8"));
    const isSame = startTime === (thread ?? process).startTime && state !== "Z" && state !== "X";
    return isSame && names.length <= OPEN_FILES_MAX ? names.map((name) => `${folder}/fd/${name}`) : undefined;
  } catch {
    // It went while it was looked at, or it may not be looked at.
    return undefined;
  }
}

/** Paths that lead to the folders of a process's open files, also if it has mounts of its own. None where {@link openFilesOf} cannot tell. */
export async function foldersOfOpenFiles(process: ProcessIdentity): Promise<ReadonlySet<string>> {
  const folders = new Set<string>();
  for (const descriptor of (await openFilesOf(process)) ?? []) {
    // It may have been closed meanwhile.
    const path = await readlink(descriptor).catch(() => "");
    if (isAbsolute(path)) folders.add(join(`/proc/${process.pid}/root`, dirname(path)));
  }
  return folders;
}
