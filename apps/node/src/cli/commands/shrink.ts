/* `holdfast shrink`. */
import { Growth } from "@holdfast/database";
import { locationOf } from "@holdfast/monitoring";
import { formatSize } from "@holdfast/text";
import { shrinkFolder } from "@holdfast/volume-node";
import { interruptible } from "../ending.ts";
import { print } from "../output/output.ts";
import { joinWith, type ReachOptions, superForCommand } from "../reach/reach.ts";

/** The snapshots that one line names. */
const NAMES_MAX = 5;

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
  const { formerSizeBytes, sizeBytes, snapshots } = report;
  await print(reach.isJson, { url, ...report }, [
    sizeBytes < formerSizeBytes
      ? `${locationOf(url)} has shrunk from ${formatSize(formerSizeBytes)} to ${formatSize(sizeBytes)}`
      : `${locationOf(url)} was rewritten, and has ${formatSize(sizeBytes)}: its content needs that`,
    ...(snapshots.length === 0 ? [] : [snapshotsNote(snapshots)]),
  ]);
}

function snapshotsNote(snapshots: readonly string[]): string {
  const more = snapshots.length > NAMES_MAX ? ` and ${snapshots.length - NAMES_MAX} more` : "";
  return `note: what was deleted after a snapshot stays in the file as long as the snapshot: ${snapshots.slice(0, NAMES_MAX).join(", ")}${more}`;
}
