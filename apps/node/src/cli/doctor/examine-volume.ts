/*
 * Examines a disk and the hosts that share it (docs/hosts/doctor.md). It never joins the volume, and writes only cards.
 */
import { stat } from "node:fs/promises";
import {
  devicePath,
  mountOf,
  openBlockDevice,
  type OpenedBlockDevice,
} from "@holdfast/block-device/internal";
import {
  DeviceError,
  pathOperand,
  SILENT_LOGGER,
  suggestedCommand,
  withoutSecrets,
} from "@holdfast/environment/internal";
import { nodeClock, nodeProcesses, nodeRandom } from "@holdfast/platform-node";
import { readSuper, type SuperBlock, VOLUME_FORMAT_HASH, VolumeError } from "@holdfast/volume/internal";
import { checkListenAddress } from "@holdfast/volume-node";
import { DoctorNetwork } from "./doctor-network.ts";
import { fenceVerdicts } from "./fence-verdicts.ts";
import { about, type Finding } from "./finding.ts";
import { Meeting, type MeetingOptions } from "./meeting.ts";
import { type DoctorReport, reportOf, reportOfFailure } from "./meeting-findings.ts";
import { mountVerdicts } from "./mount-verdicts.ts";

/** Options of {@link examineVolume}. */
export interface ExamineOptions extends Pick<MeetingOptions, "hostsCount" | "waitMs" | "signal"> {
  /** The address that members of this host would have. Without it no port is opened. */
  readonly listen: string | undefined;
  /** The fence that members would have; by default `HOLDFAST_FENCE`. */
  readonly fence: string | undefined;
  /** Called when the wait for the other hosts begins. */
  readonly onWaiting: () => void;
}

/** @throws {@link VolumeError} when the disk holds no volume, {@link DeviceError} when it cannot be opened. */
export async function examineVolume(url: string, options: ExamineOptions): Promise<DoctorReport> {
  const { listen, hostsCount, waitMs, signal } = options;
  if (listen !== undefined) checkListenAddress(listen);
  const device = await openBlockDevice(url, { signal });
  try {
    const superBlock = await superToExamine(device);
    const mount = await mountFindings(url);
    const network = new DoctorNetwork({ url, device, superBlock, log: SILENT_LOGGER }, signal);
    try {
      const listenProblem = listen === undefined ? undefined : await network.listen(listen);
      const { hostName: name, bootId } = nodeProcesses.own;
      const place = { host: bootId === "" ? name : bootId, name, ...network.own };
      const meeting = { fsid: superBlock.fsid, place, hostsCount, waitMs, signal };
      if (hostsCount > 1) options.onWaiting();
      const ports = { device, clock: nodeClock, random: nodeRandom, dial: network.dial.bind(network) };
      const report = await new Meeting(meeting, ports).hold().then(
        (minutes) => reportOf(minutes, { ...meeting, isDirect: device.isDirect, listenProblem }),
        (error: unknown) => {
          if (!(error instanceof DeviceError)) throw error;
          return reportOfFailure(error, place);
        },
      );
      // Examine the fence after the meeting, because a fence may take longer to answer than the other hosts wait.
      const fence = about("fence", await fenceVerdicts(device, options));
      return { ...report, findings: [...report.findings, ...fence, ...mount] };
    } finally {
      await network.close();
    }
  } finally {
    await device.close();
  }
}

/** Reads the super block, and refuses a disk without a volume: only a volume has blocks that are known to be safe for cards. */
async function superToExamine(device: OpenedBlockDevice): Promise<SuperBlock> {
  try {
    return (await readSuper(device, VOLUME_FORMAT_HASH)).superBlock;
  } catch (cause) {
    if (!(cause instanceof VolumeError) || cause.code !== "ERR_HOLDFAST_NOT_A_VOLUME") throw cause;
    const url = withoutSecrets(device.url);
    const mkfs = suggestedCommand(["holdfast", "mkfs", pathOperand(url)]);
    throw new VolumeError(
      cause.code,
      `${url} is not a Holdfast volume, so nothing was written: run "${mkfs}" on one host first. If another host has done that, this one sees another disk or a cache`,
      url,
      { cause },
    );
  }
}

/** The findings on the volume's mount; empty unless the volume is a file. */
async function mountFindings(url: string): Promise<readonly Finding[]> {
  const path = devicePath(url);
  if (path === undefined || !(await stat(path)).isFile()) return [];
  return about("mount", mountVerdicts(await mountOf(path)));
}
