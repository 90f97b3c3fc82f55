/*
 * `holdfast tune`: changes how many voters must agree before one campaigns.
 *
 * Votes are policy, not safety: the term slots alone decide an election. So if too few voters run to elect a server,
 * this command may elect itself with one vote, change the number, and leave.
 */
import { blockOffset } from "@holdfast/environment";
import { superOf, watchPorts } from "@holdfast/volume-node";
import { layoutFor, livingVoters, quorumRegionOf, type SuperBlock } from "@holdfast/volume/internal";
import { print } from "../output/output.ts";
import { type ReachOptions, withAccess } from "../reach/reach.ts";
import { withDevice } from "../reach/with-device.ts";

/** The input of `tune`. */
export interface TuneCommand {
  readonly url: string;
  readonly votes: number;
  /** Apply the change even if the volume has fewer voters than that. */
  readonly isForced: boolean;
  /** Become the server although voters run, because they are too few to elect one. */
  readonly isOffline: boolean;
  readonly isJson: boolean;
}

/** Changes the number of votes. */
export async function runTune(command: TuneCommand, reach: ReachOptions): Promise<void> {
  const { url, votes, isForced, isOffline, isJson } = command;
  const { superBlock } = await superOf(url);
  const isAlone = isOffline || (await isDeserted(url, superBlock));
  const options = isAlone ? { ...reach, campaignVotes: 1 } : reach;
  await withAccess(url, options, async (access) => {
    // A command that runs alone is the only voter, and its user knows that.
    await access.tune({ votes, force: isForced || isAlone });
    const text = `${votes} ${votes === 1 ? "voter" : "voters"} must agree from now on before one campaigns`;
    await print(isJson, { url, votes, via: access.via }, [text]);
  });
}

/** True if no voter's hints change. */
async function isDeserted(url: string, superBlock: SuperBlock): Promise<boolean> {
  return await withDevice(url, { readOnly: true }, async (device) => {
    const layout = layoutFor(blockOffset(superBlock.blockCount), superBlock.termsMax);
    const voters = await livingVoters(quorumRegionOf(superBlock, layout), watchPorts(device));
    return voters.length === 0;
  });
}
