/*
 * What the kernel knows about a silent member. It shows even a stopped process: through its socket beside the volume, and through its
 * open files. The records alone show nothing, because a copy of a volume also records the members of the original.
 */
import { access, constants, lstat, stat } from "node:fs/promises";
import { devicePath, type OpenedBlockDevice } from "@holdfast/block-device/internal";
import { SILENT_LOGGER, unlessError } from "@holdfast/environment/internal";
import { isSameFile } from "@holdfast/host/internal";
import { createNodeTransport, openFilesOf } from "@holdfast/platform-node/internal";
import type { MemberLife, MemberProcess } from "@holdfast/volume/internal";
import { type HostEvidence, hostEvidence, type HostOptions } from "../fencing/host-evidence.ts";

/** Returns the port `lifeOf` for the members that this device records. It writes nothing. */
export function lifeOn(
  device: OpenedBlockDevice,
  declared: HostOptions = {},
): (member: MemberProcess) => Promise<MemberLife> {
  const path = devicePath(device.url);
  let found: Promise<HostEvidence> | undefined;
  const ask = async ({ rid, process }: MemberProcess): Promise<MemberLife> => {
    found ??= hostEvidence(device, { ...declared, transport: createNodeTransport(), log: SILENT_LOGGER });
    const { processes, sockets } = await found;
    if (process.pid !== 0 && (await processes.isGone(process, rid))) return "ended";
    if (sockets !== undefined && (await acceptsConnection(sockets, rid))) return "alive";
    // The caller itself has the volume open, and a connection to an export cannot be identified among descriptors.
    if (process.pid === processes.own.pid || path === undefined) return "unknown";
    return (await writesTo(path, (await openFilesOf(process)) ?? [])) ? "alive" : "unknown";
  };
  // The permission model of Node.js may allow a reader nothing but the volume's folder.
  return async (member) => (await unlessError(ask(member), "ERR_ACCESS_DENIED")) ?? "unknown";
}

async function acceptsConnection(
  sockets: NonNullable<HostEvidence["sockets"]>,
  rid: bigint,
): Promise<boolean> {
  const address = await sockets.addressOf(rid);
  if (address?.startsWith("unix:") === true) {
    // `answers` is true in doubt. Without the permission to connect, it would be true for a dead member too.
    const [permission] = await Promise.allSettled([access(address.slice("unix:".length), constants.W_OK)]);
    if (permission.status === "rejected") return false;
  }
  return await sockets.answers(rid);
}

/** True if a descriptor has this very file or disk open for writing. A disk has no sockets beside it, and a hard link has them elsewhere. */
async function writesTo(path: string, descriptors: readonly string[]): Promise<boolean> {
  const own = await stat(path, { bigint: true });
  for (const descriptor of descriptors) {
    const [target, link] = await Promise.allSettled([stat(descriptor, { bigint: true }), lstat(descriptor)]);
    // The descriptor may have been closed meanwhile, or its file may be inaccessible.
    if (target.status === "rejected" || link.status === "rejected") continue;
    const isSame = own.isBlockDevice()
      ? target.value.isBlockDevice() && target.value.rdev === own.rdev
      : isSameFile(target.value, own);
    // The mode of a link in /proc/PID/fd shows how the file was opened.
    if (isSame && (link.value.mode & constants.S_IWUSR) !== 0) return true;
  }
  return false;
}
