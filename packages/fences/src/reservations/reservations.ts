/* `reservations`: persistent reservations of the volume's own SCSI or NVMe disk. */
import { readFile } from "node:fs/promises";
import { sleep } from "@holdfast/environment/internal";
import { nodeClock } from "@holdfast/platform-node";
import { FenceSetupError } from "../fence-setup-error.ts";
import type { FenceKind, FencePlace, FenceSetting, OpenedFence } from "../fence-kind.ts";
import { keyOfBoot } from "./boot-key.ts";
import { findHostDisk } from "./host-disk.ts";
import { DiskReservationFence } from "./reservation-fence.ts";

/** Linux, too, expects a disk to finish a command within this time. */
const DRAIN_SECONDS = 30;

/** A longer wait would not fit into the time limit. */
const DRAIN_SECONDS_MAX = 120;

/** The fence. Its grace spares a host whose member was evicted for a short pause. */
export const RESERVATIONS: FenceKind = {
  optionNames: ["drain"],
  timeoutMs: 180_000,
  graceMs: 10_000,
  enrolsClosed: true,
  open,
};

async function open({ argument, options }: FenceSetting, { device }: FencePlace): Promise<OpenedFence> {
  if (argument !== "")
    throw new FenceSetupError({
      problem: "reservations takes no argument, because it uses the volume's disk",
      remedy: `remove ":${argument}"`,
    });
  const drainMs = 1000 * drainSeconds(options.get("drain"));
  const { disk, ...host } = await findHostDisk(device);
  const key = keyOfBoot((await readFile("/proc/sys/kernel/random/boot_id", "utf8")).trim());
  return new DiskReservationFence(
    disk,
    { ...host, key, sleep: (ms, signal) => sleep(nodeClock, ms, signal) },
    drainMs,
  );
}

function drainSeconds(text: string | undefined): number {
  if (text === undefined) return DRAIN_SECONDS;
  if (/^[1-9]\d*$/.test(text) && Number(text) <= DRAIN_SECONDS_MAX) return Number(text);
  throw new FenceSetupError({
    problem: `its option "drain" is "${text}"`,
    remedy: `give a whole number of seconds from 1 to ${DRAIN_SECONDS_MAX}`,
  });
}
