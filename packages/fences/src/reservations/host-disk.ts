/* What Linux tells about the volume's disk: its kind, and who on this host may still write to it. */
import { constants } from "node:fs";
import { open, readFile, readlink, realpath, stat } from "node:fs/promises";
import { basename, dirname } from "node:path";
import { devicePath, type OpenedBlockDevice } from "@holdfast/block-device/internal";
import { deferAsync, unlessError } from "@holdfast/environment/internal";
import { runProgram } from "@holdfast/host/internal";
import { advising, FenceSetupError } from "../fence-setup-error.ts";
import { findWriters } from "./file-writers.ts";
import { NvmeDisk } from "./nvme-disk.ts";
import type { Obstacle, ReservingHost } from "./reservation-fence.ts";
import type { ReservedDisk, RunTool } from "./reserved-disk.ts";
import { ScsiDisk } from "./scsi-disk.ts";

/** Linux gives its first PID namespace this fixed number. */
const HOST_NAMESPACE = "pid:[4026531836]";

/** A message names at most so many processes. */
const NAMED_PIDS_MAX = 8;

const OTHER_FENCE = "use a whole SCSI or NVMe disk, or another fence";

/** A disk, as this host has it. */
export interface HostDisk extends Pick<ReservingHost, "checkSight" | "whileUnwritten"> {
  readonly disk: ReservedDisk;
}

/** @throws {@link FenceSetupError} unless the device is a whole SCSI or NVMe disk. */
export async function findHostDisk({ url, identity }: OpenedBlockDevice): Promise<HostDisk> {
  const given = devicePath(url);
  if (given === undefined || !identity.startsWith("disk:"))
    throw new FenceSetupError({
      problem: `${url} is not a disk, so it has no reservations`,
      remedy: OTHER_FENCE,
    });
  const path = await realpath(given);
  const folder = await realpath(`/sys/dev/block/${identity.slice("disk:".length)}`);
  return {
    disk: await diskAt(path, folder),
    checkSight,
    whileUnwritten: (action) => whileUnwritten({ path, folder }, action),
  };
}

/** @param folder - The disk's folder in /sys. */
export async function diskAt(path: string, folder: string): Promise<ReservedDisk> {
  if ((await attribute(`${folder}/partition`)) !== undefined)
    throw new FenceSetupError({
      problem: `${path} is a partition, and a reservation would also cut hosts off from the rest of ${basename(dirname(folder))}`,
      remedy: "give the volume a disk of its own",
    });
  if ((await attribute(`${folder}/dm/uuid`))?.startsWith("mpath-") === true)
    throw new FenceSetupError({
      problem: `${path} is a dm-multipath device, whose paths this fence does not register`,
      remedy: "use a fence that powers hosts off",
    });
  const name = basename(folder);
  if (/^sd[a-z]+$/.test(name)) return new ScsiDisk(path, tool("sg_persist", "install sg3-utils"));
  const namespaceId = name.startsWith("nvme") ? await attribute(`${folder}/nsid`) : undefined;
  if (namespaceId !== undefined)
    return new NvmeDisk(path, Number(namespaceId), tool("nvme", "install nvme-cli"));
  throw new FenceSetupError({ problem: `${path} is neither a SCSI nor an NVMe disk`, remedy: OTHER_FENCE });
}

function tool(program: string, remedy: string): RunTool {
  return (args, signal) => runProgram([program, ...args], { signal, cannotStart: advising(remedy) });
}

async function checkSight(): Promise<void> {
  const namespace = await unlessError(readlink("/proc/1/ns/pid"), "EACCES", "EPERM", "ENOENT");
  if (namespace !== HOST_NAMESPACE) throw blind("all processes");
}

function blind(what: string): FenceSetupError {
  return new FenceSetupError({
    problem: `this process cannot see ${what} of its host, so it cannot rule out an old write to the disk`,
    remedy: "run as root, and a container privileged and with the host's process ids (--pid=host, hostPID)",
  });
}

async function whileUnwritten(
  { path, folder }: { readonly path: string; readonly folder: string },
  action: () => Promise<void>,
): Promise<Obstacle | undefined> {
  await checkSight();
  // The kernel grants this to one process of all containers. So no other process registers, writes and is fenced between look and action.
  const exclusive = await unlessError(open(path, constants.O_RDONLY | constants.O_EXCL), "EBUSY");
  if (exclusive === undefined)
    return { problem: "it is mounted, a path of dm-multipath, or in exclusive use", remedy: "end that use" };
  await using _ = deferAsync(() => exclusive.close());
  const { rdev } = await stat(path, { bigint: true });
  const { pids, hiddenPids } = await findWriters((facts) => facts.isBlockDevice() && facts.rdev === rdev);
  if (hiddenPids.length > 0) throw blind(`the open files of ${named(hiddenPids)}`);
  if (pids.length > 0)
    return {
      problem: `it is open for writing in ${named(pids)}`,
      remedy: `end ${named(pids)} or restart the host`,
    };
  if (!/\s0$/.test((await readFile(`${folder}/inflight`, "utf8")).trim()))
    return {
      problem: "the kernel has writes in flight to it",
      remedy: "wait for them or restart the host",
    };
  await action();
  return undefined;
}

function named(pids: readonly number[]): string {
  const more = pids.length > NAMED_PIDS_MAX ? ` and ${pids.length - NAMED_PIDS_MAX} more` : "";
  return `${pids.length === 1 ? "process" : "processes"} ${pids.slice(0, NAMED_PIDS_MAX).join(", ")}${more}`;
}

function attribute(path: string): Promise<string | undefined> {
  return unlessError(readFile(path, "utf8"), "ENOENT");
}
