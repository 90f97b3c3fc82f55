import { openBlockDevice } from "@holdfast/block-device";
import { deferAsync } from "@holdfast/environment/internal";
import { memberProcesses } from "@holdfast/member/internal";
import { nodeClock } from "@holdfast/platform-node";
import { FORMAT_VERSION, SHARED_FORMAT_VERSION_MIN } from "@holdfast/volume/internal";
import { lifeOn } from "./member-life.ts";
import { superOf } from "./super-of.ts";

/** True if joining the volume would upgrade its format. Beside members that speak this release's protocol, it would not. */
export async function hasEarlierFormat(url: string, signal?: AbortSignal): Promise<boolean> {
  const { formatVersion } = (await superOf(url, undefined, signal)).superBlock;
  if (formatVersion === FORMAT_VERSION) return false;
  return formatVersion < SHARED_FORMAT_VERSION_MIN || !(await mayHaveMembers(url, signal));
}

async function mayHaveMembers(url: string, signal: AbortSignal | undefined): Promise<boolean> {
  const device = await openBlockDevice(url, { readOnly: true, ...(signal && { signal }) });
  await using _ = deferAsync(() => device.close());
  const lifeOf = lifeOn(device);
  for (const [rid, process] of await memberProcesses({ device, clock: nodeClock }))
    if ((await lifeOf({ rid, process })) !== "ended") return true;
  return false;
}
