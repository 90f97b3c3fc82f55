/* Opens a device with the fence that its options or `HOLDFAST_FENCE` choose. */
import type { OpenedBlockDevice } from "@holdfast/block-device";
import type { FenceAgent, FenceScope } from "@holdfast/environment";
import { enrolIn, type FencedDevice, type FencedOpening, openFenceAgent } from "@holdfast/fences";

/** The options that choose a fence. */
export interface FenceChoice {
  readonly fence?: string | undefined;
  /** An agent, or the path of an executable. */
  readonly fenceAgent?: string | FenceAgent | undefined;
  readonly fenceScope?: FenceScope | undefined;
}

/**
 * Opens the device, and enrols this process in its fence. Nothing is read before that, because only the fence can explain why a host that
 * was cut off cannot read.
 *
 * @throws {@link FenceAgentError}, {@link FenceSetupError}, any error of `open`; TypeError when two fences are given.
 */
export async function openFenced(choice: FenceChoice, opening: FencedOpening): Promise<FencedDevice> {
  const { fence, fenceAgent: given, fenceScope } = choice;
  if (given !== undefined && fence !== undefined)
    throw new TypeError("give either fence or fenceAgent, not both");
  const fenceAgent = typeof given === "string" ? await openFenceAgent(given, fenceScope) : given;
  const device = await opening.open();
  const text = fenceAgent !== undefined || device.isReadOnly ? undefined : fenceTextOf(fence, device);
  if (text === undefined) return { device, fenceAgent };
  try {
    return await enrolIn(text, device, opening);
  } catch (error) {
    await device.close();
    throw error;
  }
}

/** The fence that applies to a device; undefined if none does. */
export function fenceTextOf(
  given: string | undefined,
  device: Pick<OpenedBlockDevice, "isLocal" | "identity">,
): string | undefined {
  // `HOLDFAST_FENCE` covers all volumes of a host, so it is ignored for local files. It does apply to disks, since a shared disk may look
  // local.
  const isOfThisHost = device.isLocal && !device.identity.startsWith("disk:");
  const text = given ?? (isOfThisHost ? "none" : process.env["HOLDFAST_FENCE"] || "none");
  return text === "none" ? undefined : text;
}
