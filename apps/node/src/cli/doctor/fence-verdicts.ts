/* Judges whether the fence would work, without cutting off any host. */
import type { OpenedBlockDevice } from "@holdfast/block-device";
import { SILENT_LOGGER } from "@holdfast/environment";
import { examineFence } from "@holdfast/fences";
import { fenceTextOf } from "@holdfast/volume-node";
import { ok, problem, type Verdict } from "./finding.ts";

/** The verdicts of the fence's own examination, or on the lack of a fence. */
export async function fenceVerdicts(
  device: OpenedBlockDevice,
  options: { readonly fence: string | undefined; readonly hostsCount: number; readonly signal: AbortSignal },
): Promise<readonly Verdict[]> {
  const { fence, hostsCount, signal } = options;
  const text = fenceTextOf(fence, device);
  if (text !== undefined) {
    const findings = await examineFence(text, { device, log: SILENT_LOGGER, signal });
    return findings.map((finding) =>
      finding.remedy === undefined ? ok(finding.text) : problem(finding.text, finding.remedy),
    );
  }
  if (device.isLocal && hostsCount === 1) return [ok("not needed for a local disk on one host")];
  if ((fence ?? process.env["HOLDFAST_FENCE"]) === "none")
    return [ok('none, as asked: confirm each death with "holdfast fence"')];
  return [
    problem(
      "there is none, so the space of a dead member stays unusable until a person confirms its end",
      "choose a fence from docs/hosts/fencing.md, and give it to doctor and to every member with --fence; or accept this with --fence none",
    ),
  ];
}
