/* The part of `holdfast fence` that works on the device: it needs no member of this host, no free block and no spare. */
import type { OpenedBlockDevice } from "@holdfast/block-device";
import { type Logger, type Processes, SILENT_LOGGER } from "@holdfast/environment";
import {
  confirmEnds,
  type EndsChoice,
  type EndsReport,
  exitedMembers,
  isAbsent,
  unconfirmedEnds,
  type UnconfirmedProcess,
} from "@holdfast/member/internal";
import { createNodeTransport, nodeClock, nodeRandom } from "@holdfast/platform-node";
import { hostEvidence, isOneHost, type LocalSuper, openByPlan, watchPorts } from "@holdfast/volume-node";
import { joinWith, leave, type ReachOptions } from "../reach/reach.ts";
import { withDevice } from "../reach/with-device.ts";

/** The processes that an operator confirms as ended, and their volume. */
export interface Confirmation extends ReachOptions {
  readonly url: string;
  readonly found: LocalSuper;
  readonly choice: EndsChoice;
  readonly operator: string;
  /** The operator promises that the processes have ended. */
  readonly hasEnded: boolean;
  /** The members that the same command fences next. An upgrade of the format need not wait for them. */
  readonly laterRids?: readonly bigint[];
}

/** The processes that the volume records as able to write, and that show no sign of life. */
export async function absentOn(url: string): Promise<readonly UnconfirmedProcess[]> {
  return await withDevice(url, { readOnly: true }, async (device) =>
    (await unconfirmedEnds(watchPorts(device))).processes.filter(isAbsent),
  );
}

/** True if this host knows that the member's process has exited. */
export async function hasExitedOn(url: string, rid: bigint): Promise<boolean> {
  return await withDevice(url, { readOnly: true }, async (device) =>
    (await exitedMembers({ device, clock: nodeClock }, await processesOf(device))).has(rid),
  );
}

/** Confirms to the server that the processes have ended. If no server runs, this process serves. */
export async function confirmOn(confirmation: Confirmation, signal: AbortSignal): Promise<EndsReport> {
  const { url, choice, operator } = confirmation;
  return await withDevice(url, { oneHost: isOneHost({}) }, async (device) => {
    const processes = await processesOf(device);
    const exited = await exitedMembers({ device, clock: nodeClock }, processes);
    const hasEnded = (rid: bigint): boolean => confirmation.hasEnded || exited.has(rid);
    return await confirmEnds({
      ...watchPorts(device),
      random: nodeRandom,
      processes,
      choice,
      operator,
      signal,
      hasEnded,
      open: async ({ votes, ...plan }) => {
        const volume = await joinWith(
          // The signal ends the wait, which may have to outlast a lease. An operator's server never pauses before its election.
          (_url, { openTimeoutMs: _limit, log = SILENT_LOGGER, ...options }) =>
            openByPlan(
              url,
              { ...options, ...(votes !== undefined && { votes }), log: withoutWaitsFor(hasEnded, log) },
              { ...plan, endedMembers: new Set(confirmation.laterRids) },
            ),
          { ...confirmation, purpose: "any" },
          signal,
        );
        return {
          fence: (rid, options) => volume.member.fence(rid, options),
          close: () => leave(volume, confirmation.isJson),
        };
      },
    });
  });
}

/** Drops warnings about waiting for a member that has ended, because this command is about to fence it. */
function withoutWaitsFor(hasEnded: (rid: bigint) => boolean, log: Logger): Logger {
  return {
    ...SILENT_LOGGER,
    warn(facts, message) {
      const { event, rid } = facts as Readonly<Record<string, unknown>>;
      if (event !== "member.awaited" || typeof rid !== "bigint" || !hasEnded(rid)) log.warn(facts, message);
    },
  };
}

async function processesOf(device: OpenedBlockDevice): Promise<Processes> {
  return (await hostEvidence(device, { transport: createNodeTransport(), log: SILENT_LOGGER })).processes;
}
