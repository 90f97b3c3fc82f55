/* The one loop that opens a volume: it makes an attempt, applies the remedy for its failure, and tries again. */
import { checkText, optionsOf } from "@holdfast/environment/internal";
import { guardOf } from "@holdfast/mistakes";
import { attempt } from "./opening/attempt.ts";
import { type OpenVolumeOptions, VOLUME_OPTIONS } from "./opening/options.ts";
import { type AutomaticRemedy, Opening, type OpeningPlan } from "./opening/plan.ts";
import { TermsRemedy } from "./opening/remedies/renew-terms.ts";
import { Volume } from "./volume.ts";
import type { VolumePort } from "./volume-port.ts";

export type { OpenVolumeOptions };

/**
 * Opens a volume and resolves once this process is a member of it.
 *
 * @param url - `file:PATH`, a plain path of a file or block device, `nbd://HOST:PORT/EXPORT` and its variants, or
 * `memory:NAME?size=64M`.
 * @example
 * await using volume = await openVolume("/dev/vdb");
 * const users = await volume.dataset();
 * await users.put("ada", "1815");
 * @throws {@link VolumeError} when it is not a volume, {@link DeviceError} when the device cannot be opened, {@link TransportError}
 * when this process cannot listen at the given address, {@link FenceAgentError} when the fence agent cannot be executed, {@link
 * FenceSetupError} when the fence cannot work here, {@link OpenTimeoutError} after `openTimeoutMs`.
 * @throws RangeError when a name is empty or too long, or times do not fit each other; TypeError or RangeError that names any other
 * invalid argument.
 */
export async function openVolume(url: string, given?: OpenVolumeOptions): Promise<Volume> {
  const port = await openByPlan(url, given);
  return new Volume(port, guardOf({ location: port.device.url, format: port.member }));
}

/** Like {@link openVolume}, for Holdfast's own use. */
export async function openByPlan(
  url: string,
  given?: OpenVolumeOptions,
  plan: OpeningPlan = {},
): Promise<VolumePort> {
  checkText("url", url);
  const options = optionsOf<OpenVolumeOptions>(given, VOLUME_OPTIONS);
  const opening = new Opening(url, options, plan);
  // A process that never serves needs no terms, and one that fences renews them by itself.
  const needsTerms = options.listen !== false && options.readOnly !== true && plan.fencesFirst === undefined;
  const remedies: readonly AutomaticRemedy[] = [
    ...(needsTerms ? [new TermsRemedy()] : []),
    ...(plan.remedies ?? []),
  ];
  try {
    for (;;) {
      for (const remedy of remedies) await remedy.prepare?.(opening);
      await opening.enter();
      try {
        return await attempt(opening, openByPlan);
      } catch (error) {
        if (!(await isMended(error, remedies, opening))) throw error;
      }
    }
  } finally {
    await opening.stepAside();
  }
}

async function isMended(
  error: unknown,
  remedies: readonly AutomaticRemedy[],
  opening: Opening,
): Promise<boolean> {
  for (const remedy of remedies) if (await remedy.mend(error, opening)) return true;
  return false;
}
