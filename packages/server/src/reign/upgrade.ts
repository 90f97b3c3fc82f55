/*
 * Upgrades a volume to the format of this release. The first server of a newer release does this before it admits any member.
 *
 *   1. It commits its opening record in the old format. The volume now names this server, and the terms cannot be renewed until its death
 *      is confirmed. A late write of step 2 therefore never overwrites a newer super block.
 *   2. It marks the super block as needing this release. The copy at the end is written first, since readers use the other one.
 *   3. One commit writes the state in the new format.
 *
 * The upgrade may be interrupted at any write, and the next server completes it. An older server that is elected in between continues with
 * the old format, which is still valid. After step 3 it cannot read the state, and stops.
 */
import { type BlockDevice, blockOffset, type Logger } from "@holdfast/environment";
import { firstLimits, type Leadership, type QuorumRegion } from "@holdfast/quorum/internal";
import {
  FIRST_FORMAT_VERSION,
  FORMAT_VERSION,
  RELEASE,
  readSuperToRenew,
  sealSuper,
  tokenEpochOfTerm,
  VOLUME_FORMAT_HASH,
} from "@holdfast/volume/internal";
import type { Committer } from "../commits/committer.ts";

/** Options of {@link upgradeVolume}. */
export interface UpgradeOptions {
  readonly device: BlockDevice;
  /** The committer, after this server's opening is recorded. */
  readonly committer: Committer;
  readonly leadership: Pick<Leadership, "term" | "limit">;
  readonly region: QuorumRegion;
  readonly log: Logger;
}

/** Upgrades the volume to {@link FORMAT_VERSION}, unless it already has that version. */
export async function upgradeVolume(options: UpgradeOptions): Promise<void> {
  const { device, committer, leadership, region, log } = options;
  const { formatVersion } = committer.committed;
  if (formatVersion === FORMAT_VERSION) return;
  const { superBlock } = await readSuperToRenew(device, VOLUME_FORMAT_HASH);
  if (superBlock.formatVersion !== FORMAT_VERSION) {
    const upgraded = {
      ...superBlock,
      formatVersion: FORMAT_VERSION,
      formatHash: VOLUME_FORMAT_HASH,
      release: RELEASE,
    };
    for (const { address, block } of sealSuper(upgraded).toReversed())
      await device.write(blockOffset(address), block, { isDurable: true });
  }
  await committer.mutate((trees) => {
    // Format 3 has an epoch already.
    const [recorded = 0n, least] = [committer.committed.tokenEpoch, tokenEpochOfTerm(leadership.term)];
    const tokenEpoch = recorded > least ? recorded : least;
    trees.amend({ formatVersion: FORMAT_VERSION, release: RELEASE, tokenEpoch });
    // Later formats have limits already, and their terms may be laps ahead.
    if (formatVersion === FIRST_FORMAT_VERSION) leadership.limit(firstLimits(region, leadership.term));
    return Promise.resolve();
  });
  log.warn(
    {
      event: "volume.upgraded",
      from: formatVersion,
      to: FORMAT_VERSION,
      release: RELEASE,
    },
    "the volume has the format of this release now, and earlier ones cannot open it any more",
  );
}
