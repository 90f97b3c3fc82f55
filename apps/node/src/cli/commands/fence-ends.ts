/* The part of `holdfast fence` that works on the device: it needs no member of this host, no free block and no spare. */
import { openBlockDevice, type OpenedBlockDevice } from "@holdfast/block-device";
import { SILENT_LOGGER } from "@holdfast/environment";
import {
  confirmEnds,
  type EndsChoice,
  type EndsReport,
  unconfirmedEnds,
  type UnconfirmedProcess,
} from "@holdfast/member";
import { createNodeTransport, nodeClock, nodeRandom } from "@holdfast/platform-node";
import { openFencing } from "../../open-volume.ts";
import { hostEvidence, isOneHost } from "../../host-evidence.ts";
import type { LocalSuper } from "../../super-of.ts";
import { joinWith, type ReachOptions } from "../reach.ts";

/** Whose end an operator confirms, and where. */
export interface Confirmation extends ReachOptions {
  readonly url: string;
  readonly found: LocalSuper;
  readonly choice: EndsChoice;
  readonly operator: string;
}

/** The processes that the volume records as able to write. */
export async function unconfirmedOn(url: string): Promise<readonly UnconfirmedProcess[]> {
  const device = await openBlockDevice(url, { isReadOnly: true });
  return await using(device, async () => (await unconfirmedEnds({ device, clock: nodeClock })).processes);
}

/** Confirms the ends at the server. Where none runs, this process serves. */
export async function confirmOn(confirmation: Confirmation, signal: AbortSignal): Promise<EndsReport> {
  const { url, choice, operator } = confirmation;
  const device = await openBlockDevice(url, { oneHost: isOneHost({}) });
  return await using(device, async () => {
    const { processes } = await hostEvidence(device, {
      transport: createNodeTransport(),
      log: SILENT_LOGGER,
    });
    return await confirmEnds({
      device,
      clock: nodeClock,
      random: nodeRandom,
      processes,
      choice,
      operator,
      signal,
      open: (first) =>
        joinWith(
          (_url, options) => openFencing(url, { ...options, ...first }),
          { ...confirmation, purpose: "any" },
          signal,
        ),
    });
  });
}

async function using<T>(device: OpenedBlockDevice, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } finally {
    await device.close();
  }
}
