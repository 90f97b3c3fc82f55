/* `holdfast shrink`. */
import { Growth } from "@holdfast/database/internal";
import { formatSize } from "@holdfast/text";
import { shrinkFolder } from "@holdfast/volume-node/internal";
import { locationOf } from "@holdfast/volume-node/light";
import { interruptible } from "../ending.ts";
import { print } from "../output/output.ts";
import { joinWith, type ReachOptions, superForCommand } from "../reach/reach.ts";

/** Shrinks the volume of a folder, and prints both sizes. */
export async function runShrink(url: string, reach: ReachOptions): Promise<void> {
  const found = await superForCommand(url, reach);
  const report = await interruptible((signal) =>
    shrinkFolder(url, {
      // A full volume has no room for a member.
      join: (plan) =>
        joinWith(
          (path, options) => new Growth().open(path, options, plan),
          { ...reach, url, found, purpose: "any" },
          signal,
        ),
      signal,
    }),
  );
  const { formerSizeBytes, sizeBytes } = report;
  await print(reach.isJson, { url, ...report }, [
    sizeBytes < formerSizeBytes
      ? `${locationOf(url)} has shrunk from ${formatSize(formerSizeBytes)} to ${formatSize(sizeBytes)}`
      : `${locationOf(url)} has ${formatSize(sizeBytes)}, and its content needs that`,
  ]);
}
