/*
 * Opens the volume of a location in the way that its handles need: read-only without joining (at rest), or as a member.
 *
 * Handles that only read must leave a volume to the release that writes it. Joining a volume of an earlier format would upgrade it. So
 * they never join such a format: they read it at rest, or wait until the process of this release that has it open has upgraded it.
 */
import { openBlockDevice } from "@holdfast/block-device";
import { DeviceError, hasCode, isError, sleep, unlessError } from "@holdfast/environment/internal";
import { openForCopies } from "@holdfast/member/internal";
import { nodeClock } from "@holdfast/platform-node";
import {
  hasEarlierFormat,
  openByPlan,
  Opening,
  type OpeningPlan,
  type OpenVolumeOptions,
  refuseOlderMembers,
  type VolumePort,
} from "@holdfast/volume-node";

/** The pause of a reader between two looks at a volume that another process is about to upgrade. */
const UPGRADE_PAUSE_MS = 200;

/** The access that the handles of a location need. A watch needs a membership, although it only reads. */
export type Need = "reading" | "membership" | "writing";

/** One opening of a location. */
export interface RestOrJoin {
  readonly url: string;
  readonly options: OpenVolumeOptions;
  /** Returns the current need, which further handles may raise during the opening. */
  readonly need: () => Need;
  /** True if this process has been a member, which proves that the format is the present one. */
  readonly hasJoined: boolean;
  readonly join: (plan: OpeningPlan) => Promise<VolumePort>;
}

/** @throws SessionRefusedError while processes of an earlier protocol use the volume. */
export async function restOrJoin({ url, options, need, hasJoined, join }: RestOrJoin): Promise<VolumePort> {
  const beganMs = nodeClock.now();
  const opening = new Opening(url, options, { beganMs });
  try {
    for (;;) {
      const isEarlier = !hasJoined && (await isKnownAsEarlier(url, options.signal));
      const mayRest = (): boolean => need() === "reading" || (isEarlier && need() !== "writing");
      const resting = mayRest() ? await openAtRest(url, options) : undefined;
      if (resting !== undefined && mayRest()) return resting;
      await resting?.close();
      if (isEarlier && need() !== "writing") {
        await pauseForUpgrade(opening);
        continue;
      }
      try {
        return await join({ beganMs, keepsFormat: need() !== "writing" });
      } catch (error) {
        // Without write permission, a read-only handle stays at rest. Only the call that needs a membership fails.
        const isBarred = need() === "membership" && !hasJoined && isWriteBarred(error);
        const instead = isBarred ? await openAtRest(url, options) : undefined;
        if (instead !== undefined && need() !== "writing") return instead;
        await instead?.close();
        throw need() === "reading" ? withReasonToJoin(error) : error;
      }
    }
  } finally {
    await opening.stepAside();
  }
}

async function pauseForUpgrade(opening: Opening): Promise<void> {
  const awaited = "the processes that use it to end, or to upgrade it";
  const device = await openBlockDevice(opening.url, { readOnly: true });
  await refuseOlderMembers(device, opening).finally(() => device.close());
  opening.awaits(awaited);
  await sleep(nodeClock, Math.min(UPGRADE_PAUSE_MS, opening.leftMs));
  if (opening.signal.aborted) throw opening.givenUp(awaited);
}

/** Opens the volume read-only without joining it. Returns undefined if a process has the volume open. */
function openAtRest(url: string, options: OpenVolumeOptions): Promise<VolumePort | undefined> {
  const opened = openByPlan(url, { ...options, readOnly: true }, { read: openForCopies });
  return unlessError(opened, "ERR_HOLDFAST_NO_REST");
}

/** Tells a handle that only reads why it had to open the volume for writing. */
function withReasonToJoin(error: unknown): unknown {
  if (!(error instanceof DeviceError) || !isWriteBarred(error)) return error;
  const lack = hasCode(error.cause, "ERR_ACCESS_DENIED")
    ? "the permission model of Node.js lets no reader join it, whatever rights it has: run without --permission"
    : "a reader needs write permission to join it: grant that";
  const message = `a running or paused process has ${error.facts.device} open, and ${lack}, or let the process close the database`;
  return new DeviceError(error.code, message, error.facts, { cause: error.cause });
}

/** True if the opening failed for lack of write permission. False for a transient failure, such as a lack of descriptors. */
function isWriteBarred(error: unknown): boolean {
  if (!isError(error) || !hasCode(error, "ERR_HOLDFAST_DEVICE_OPEN")) return false;
  return hasCode(error.cause, "EROFS", "EACCES", "EPERM", "ERR_ACCESS_DENIED");
}

/** True if the volume has an earlier format. False if the volume cannot be read: the opening then reports the reason. */
async function isKnownAsEarlier(url: string, signal: AbortSignal | undefined): Promise<boolean> {
  const [answer] = await Promise.allSettled([hasEarlierFormat(url, signal)]);
  return answer.status === "fulfilled" && answer.value;
}
