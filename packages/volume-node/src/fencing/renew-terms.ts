import { openBlockDevice, type OpenedBlockDevice } from "@holdfast/block-device";
import {
  bigintIn,
  checkLive,
  checkSignal,
  checkText,
  type FenceAgent,
  objectWith,
  type OptionChecks,
  optionsOf,
  U64_MAX,
  SILENT_LOGGER,
} from "@holdfast/environment/internal";
import { type RenewReport, renewVolume } from "@holdfast/volume/internal";
import { createNodeTransport, nodeClock, nodeRandom, readMachineId } from "@holdfast/platform-node/internal";
import { cancellable } from "./renewal-cancellation.ts";
import { withRenewalGuard } from "./renewal-guard.ts";
import { hostEvidence, isOneHost } from "./host-evidence.ts";
import { openFenced } from "./open-fence.ts";
import { watchPorts } from "../watch-ports.ts";

/** How to renew. */
export interface RenewTermsOptions {
  /** Members that the caller knows can never write to the device again. */
  readonly fenced?: ReadonlySet<bigint>;
  /** The agent that is called for members whose state is otherwise unknown. */
  readonly fenceAgent?: FenceAgent;
  /** The name of a fence, as for `openVolume`. Default `HOLDFAST_FENCE`, unless `fenceAgent` is given. */
  readonly fence?: string;
  /** Cancels the call. A renewal that has begun to write is completed. */
  readonly signal?: AbortSignal;
}

const checkRid = bigintIn(0n, U64_MAX);

const RENEW_OPTIONS: OptionChecks<RenewTermsOptions> = {
  fenced: (name, value) => {
    objectWith("has", "forEach")(name, value);
    for (const rid of value as Iterable<unknown>) checkRid(`a member in ${name}`, rid);
  },
  fenceAgent: objectWith("fence"),
  fence: checkText,
  signal: checkSignal,
};

/**
 * Renews the term slots of a volume that no process has open. If it is interrupted, call it again.
 *
 * @throws {@link RenewRefusedError} `ERR_HOLDFAST_RENEW_REFUSED` while a member is alive, or recorded and not confirmed dead.
 * @throws {@link VolumeError} when it is not a volume, {@link DeviceError} when the device fails, {@link CancelledError}.
 */
export async function renewTerms(url: string, given?: RenewTermsOptions): Promise<RenewReport> {
  checkText("url", url);
  const options = optionsOf(given, RENEW_OPTIONS);
  checkLive(options.signal, "renewing the terms");
  return await renew(url, options, false);
}

/**
 * Like {@link renewTerms}, without an operator: renews only if all other members are proven to have ended.
 *
 * @throws {@link RenewRefusedError} `ERR_HOLDFAST_RENEW_REFUSED`; `isUnderWay`: another process is renewing. {@link CancelledError}.
 */
export function renewUnattended(url: string, signal: AbortSignal): Promise<RenewReport> {
  // No fence is needed: the calling opening has already enrolled this host, and an unattended renewal cuts no host off.
  return renew(url, { signal, fence: "none" }, true);
}

async function renew(url: string, options: RenewTermsOptions, isUnattended: boolean): Promise<RenewReport> {
  const { fenced = new Set(), signal = new AbortController().signal } = options;
  const open = (): Promise<OpenedBlockDevice> =>
    openBlockDevice(url, { signal, oneHost: isOneHost({}) }).catch((error: unknown) => {
      checkLive(signal, "renewing the terms");
      throw error;
    });
  const { device, fenceAgent } = await openFenced(options, { open, log: SILENT_LOGGER, signal });
  try {
    const ports = { transport: createNodeTransport(), log: SILENT_LOGGER };
    const { processes } = await hostEvidence(device, ports);
    const rid = nodeRandom.u64() | 1n;
    return await renewVolume({
      ...cancellable({ device: await withRenewalGuard(device, rid), clock: nodeClock }, signal),
      wakeVoters: watchPorts(device).wakeVoters,
      rid,
      processes,
      machineId: await readMachineId(),
      fenced,
      signal,
      isUnattended,
      ...(fenceAgent === undefined ? {} : { fenceAgent }),
    });
  } finally {
    await device.close();
  }
}
