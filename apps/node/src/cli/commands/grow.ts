/* `holdfast grow`: enlarges a volume. It always joins as a member, but only after the growth, because a full volume may admit none. */
import { formatSize, parseSize, UsageError } from "@holdfast/text";
import { growDevice, type GrowTarget, openByPlan } from "@holdfast/volume-node";
import { withByteProgress } from "../output/byte-progress.ts";
import { interruptible } from "../ending.ts";
import { print } from "../output/output.ts";
import { joinWith, leave, type ReachOptions, superForCommand } from "../reach/reach.ts";

/** The input of `grow`. */
export interface GrowCommand {
  readonly url: string;
  /** As it was typed. */
  readonly size: string | undefined;
  readonly isQuiet: boolean;
}

/** Grows the volume, and prints both sizes. */
export async function runGrow({ url, size, isQuiet }: GrowCommand, reach: ReachOptions): Promise<void> {
  const { isJson } = reach;
  const sizeBytes = size === undefined ? undefined : parseSize(size);
  const found = await superForCommand(url, reach);
  const [report] = await interruptible((signal) => {
    const commit: GrowTarget["commit"] = async (blockCount, lacksVoters) => {
      const votes = (await lacksVoters()) ? { campaignVotes: 1 } : {};
      const volume = await joinWith(
        (_url, options) => openByPlan(url, options, { growsToBlocks: blockCount }),
        { ...reach, ...votes, url, found, purpose: "any" },
        signal,
      );
      await leave(volume, isJson);
    };
    return withByteProgress("grow", { isQuiet, isJson }, (onProgress) =>
      growDevice({ url, identity: found.device, commit }, { sizeBytes, signal, onProgress }),
    );
  });
  if (sizeBytes !== undefined && sizeBytes < report.formerSizeBytes)
    throw new UsageError(
      `grow cannot make a volume smaller, and ${url} has ${formatSize(report.sizeBytes)}: --size is the whole new size`,
    );
  await print(isJson, { url, ...report }, [
    report.sizeBytes === report.formerSizeBytes
      ? `${url} has ${formatSize(report.sizeBytes)} already; for more, give a file a larger --size, or enlarge the device first`
      : `${url} has grown from ${formatSize(report.formerSizeBytes)} to ${formatSize(report.sizeBytes)}`,
  ]);
}
