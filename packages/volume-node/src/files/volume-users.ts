/*
 * Finds the processes of this host that use a volume, for the commands that would replace or overwrite it.
 *
 * Hints show only voters that run, and a server evicts a process that is stopped. But such a process goes on when it wakes up. So this
 * asks the kernel, which shows even a stopped process: through its socket beside the volume, and through its open files. Nothing is
 * written, and nobody is evicted.
 */
import { stat } from "node:fs/promises";
import { devicePath, type OpenedBlockDevice } from "@holdfast/block-device/internal";
import { HoldfastError, type ProcessIdentity, SILENT_LOGGER } from "@holdfast/environment";
import { isSameFile } from "@holdfast/host/internal";
import { possibleWriters } from "@holdfast/member/internal";
import { createNodeTransport, nodeClock, openFilesOf } from "@holdfast/platform-node/internal";
import type { Suspect } from "@holdfast/volume/internal";
import { type HostEvidence, hostEvidence } from "../fencing/host-evidence.ts";

/**
 * Describes one process that uses the volume, such as "process 4711"; undefined if this host knows of none.
 *
 * @param ownRid - The caller's own member.
 */
export async function findUser(device: OpenedBlockDevice, ownRid?: bigint): Promise<string | undefined> {
  const evidence = await hostEvidence(device, { transport: createNodeTransport(), log: SILENT_LOGGER });
  const answering = new Set(await evidence.sockets?.answering());
  const others = (await readableWriters(device)).filter(({ rid }) => rid !== ownRid);
  for (const { rid, process } of others)
    if (answering.has(rid) || (await hasOpen(process, device.url, evidence))) return `process ${process.pid}`;
  // A process that is still opening is not recorded yet.
  if ([...answering].some((rid) => rid !== ownRid)) return "a process that is opening it";
  for (const writer of others)
    if (await isOutOfSight(writer, evidence))
      return `process ${writer.process.pid} outside this container (if it has ended, see "holdfast fence")`;
  return undefined;
}

/**
 * The recorded processes that may still write. Empty if the volume is damaged, half renewed or of a later format: it must still be
 * possible to replace it.
 */
async function readableWriters(device: OpenedBlockDevice): Promise<readonly Suspect[]> {
  try {
    return await possibleWriters({ device, clock: nodeClock });
  } catch (error) {
    if (error instanceof HoldfastError) return [];
    throw error;
  }
}

/**
 * True if a process has this very file or disk open. Sockets cannot show that: a disk has none beside it, and a hard link has them
 * elsewhere. Nor can the records: the members of a copied volume have the original open.
 */
async function hasOpen(process: ProcessIdentity, url: string, { processes }: HostEvidence): Promise<boolean> {
  // Skip this process, which has the volume open for this check.
  const descriptors = process.pid === processes.own.pid ? undefined : await openFilesOf(process);
  const path = devicePath(url);
  // A connection to an export cannot be identified among the descriptors, so any visible process counts as a user.
  if (descriptors === undefined || path === undefined) return descriptors !== undefined;
  const own = await stat(path, { bigint: true });
  for (const descriptor of descriptors) {
    // The descriptor may have been closed meanwhile, or its file may be inaccessible.
    const other = await stat(descriptor, { bigint: true }).catch(() => undefined);
    const isSame = own.isBlockDevice()
      ? other?.isBlockDevice() === true && other.rdev === own.rdev
      : other !== undefined && isSameFile(other, own);
    if (isSame) return true;
  }
  return false;
}

/**
 * True for a process of this host whose state this container cannot see. A stopped process cannot replace its sign (a marker file) with a
 * socket, so it looks like a killed one.
 */
async function isOutOfSight(
  { rid, process }: Suspect,
  { sockets, processes }: HostEvidence,
): Promise<boolean> {
  const { bootId } = processes.own;
  return (
    bootId !== "" &&
    process.bootId === bootId &&
    (await sockets?.addressOf(rid))?.startsWith("local:") === true &&
    !(await processes.isGone(process, rid))
  );
}
