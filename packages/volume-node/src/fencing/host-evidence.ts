/*
 * Evidence on this host that other members have ended: its processes, sockets beside the volume, and the user's declarations
 * (docs/hosts/fencing.md).
 */
import { dirname } from "node:path";
import {
  deviceNumberOf,
  devicePath,
  isOnLocalDisk,
  isOnNetwork,
  keepsSockets,
  lastingIdentity,
  type OpenedBlockDevice,
  realPath,
  statLink,
  statPath,
} from "@holdfast/block-device/internal";
import { type Logger, type ProcessIdentity, type Processes, withoutSecrets } from "@holdfast/environment";
import { namespaceOf } from "@holdfast/host/internal";
import { NodeMemberSockets, nodeProcesses, type NodeTransport } from "@holdfast/platform-node";

/** The user's declarations about the location of a volume. */
export interface HostOptions {
  /**
   * True declares that only this host ever has the file or disk open. A killed process then needs no operator on a file system that
   * Holdfast does not know, nor does a reboot. See docs/hosts/fencing.md. Default: true if `HOLDFAST_ONE_HOST` is 1.
   */
  readonly oneHost?: boolean;
  /**
   * A folder on a local file system that all containers with this volume share. Their sockets go there instead of beside the volume, and
   * prove the end of a container. Default `HOLDFAST_SOCKET_FOLDER`.
   */
  readonly socketFolder?: string;
  /**
   * True declares that only one container or sandbox at a time has the file open, and implies `oneHost`. The processes of an earlier one
   * then count as ended. It is for gVisor, which offers no other evidence. Default: true if `HOLDFAST_ONE_CONTAINER` is 1.
   */
  readonly oneContainer?: boolean;
}

/** The ports of a member that look at its host. */
export interface HostEvidence {
  readonly sockets: NodeMemberSockets | undefined;
  readonly processes: Processes;
}

interface EvidencePorts {
  readonly transport: NodeTransport;
  readonly log: Logger;
  /** For sockets that do not belong to members. Each purpose has its own names, which the others never remove. */
  readonly purpose?: string;
  /** See `VolumeFile.prefersSigns`. */
  readonly prefersSigns?: boolean;
}

/** Whether one host is declared. @throws RangeError when the variable is neither 0 nor 1. */
export function isOneHost(options: HostOptions): boolean {
  return isDeclared(options.oneHost, "HOLDFAST_ONE_HOST") || isOneContainer(options);
}

function isOneContainer({ oneContainer }: HostOptions): boolean {
  return isDeclared(oneContainer, "HOLDFAST_ONE_CONTAINER");
}

function isDeclared(option: boolean | undefined, variable: string): boolean {
  const setting = process.env[variable] ?? "";
  if (option === undefined && !["", "0", "1"].includes(setting))
    throw new RangeError(`${variable} must be 1 or 0`);
  return option ?? setting === "1";
}

/**
 * The evidence for a device that was opened with {@link isOneHost}.
 *
 * @throws RangeError when the option `oneHost` meets a device behind a network, or the folder for sockets is unfit.
 */
export async function hostEvidence(
  device: Pick<OpenedBlockDevice, "url" | "identity" | "isLocal">,
  options: HostOptions & EvidencePorts,
): Promise<HostEvidence> {
  // Only the options are refused. The environment variable covers all volumes of a process, so it is ignored for those behind a network.
  if ((options.oneHost === true || options.oneContainer === true) && !device.isLocal)
    throw new RangeError(
      `${options.oneHost === true ? "oneHost" : "oneContainer"} does not apply to ${withoutSecrets(device.url)}: it is behind a network, where writes may land after their process has ended`,
    );
  const sockets = await socketsOf(device, options);
  const processes = sockets?.processes ?? nodeProcesses;
  if (!isOneHost(options)) return { sockets, processes };
  const isOver = isOneContainer(options) ? isOfOtherContainer : isOfEarlierBoot;
  const isGone: Processes["isGone"] = async (other, rid) =>
    (await processes.isGone(other, rid)) ||
    (isOver(other, processes.own) && !(rid !== undefined && (await sockets?.answers(rid)) === true));
  return { sockets, processes: { ...processes, isGone } };
}

/**
 * True for a process from an earlier boot of this host. The host names must match: LXC gives each container a boot id of its own, and a
 * wrong declaration must not make another host count as dead.
 */
function isOfEarlierBoot(other: ProcessIdentity, own: ProcessIdentity): boolean {
  return (
    own.bootId !== "" && other.bootId !== "" && other.bootId !== own.bootId && other.hostName === own.hostName
  );
}

/** True for a process of another container. Each gVisor sandbox has its own boot id, and other containers have their own namespace. */
function isOfOtherContainer(other: ProcessIdentity, own: ProcessIdentity): boolean {
  return (
    own.bootId !== "" &&
    other.bootId !== "" &&
    (other.bootId !== own.bootId || namespaceOf(other) !== namespaceOf(own))
  );
}

async function socketsOf(
  { url, identity: ofDevice, isLocal }: Parameters<typeof hostEvidence>[0],
  { socketFolder, transport, log, purpose, prefersSigns = false }: Parameters<typeof hostEvidence>[1],
): Promise<NodeMemberSockets | undefined> {
  const path = devicePath(url);
  if (path === undefined) return undefined;
  const suffix = purpose === undefined ? "" : ` ${purpose}`;
  const identity = ofDevice + suffix;
  const folder = socketFolder ?? process.env["HOLDFAST_SOCKET_FOLDER"] ?? "";
  if (folder !== "") {
    const facts = await statPath(folder).catch((cause: unknown) => {
      throw new RangeError(`the folder for sockets cannot be used: ${folder}`, { cause });
    });
    if (!facts.isDirectory() || !(await keepsSockets(folder)))
      throw new RangeError(`sockets need a folder on a local file system, and ${folder} is not one`);
    // A copy of the folder must give no evidence about the original's members. After a reboot, this disk may be the copy of a running
    // host's.
    const place = {
      identity: `${identity} ${await deviceNumberOf(folder)}:${facts.ino}`,
      isOnLocalDisk: false,
    };
    return NodeMemberSockets.inFolder(await realPath(folder), place, { transport, log });
  }
  const isShared = await isOnNetwork(path);
  // Each host has its own device number for the file system, but all see the same inode.
  const lasting = isShared ? `shared:${(await statPath(path)).ino}` : await lastingIdentity(path);
  const file = {
    path,
    identity: (lasting ?? ofDevice) + suffix,
    prefersSigns,
    ...(isShared && { kernel: nodeProcesses.own.bootId }),
    statLink: isLocal ? undefined : statLink,
    isOnLocalDisk: await isOnLocalDisk(path),
    provesEnds: await keepsSockets(dirname(await realPath(path))),
  };
  return NodeMemberSockets.beside(file, transport, log);
}
