/*
 * Upgrades a volume to the format of this release. A server tries that before it admits any member, and later in upgrade-wait.ts.
 *
 *   1. The server commits its opening record in the old format. The volume now names this server, and the terms cannot be renewed until its death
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
  FORMAT_VERSION,
  type MemberProcess,
  RELEASE,
  readSuperToRenew,
  sealSuper,
  SHARED_FORMAT_VERSION_MIN,
  tokenEpochOfTerm,
  VOLUME_FORMAT_HASH,
} from "@holdfast/volume/internal";
import type { Committer } from "../commits/committer.ts";
import { olderProcessesOf } from "../membership/older-processes.ts";

/** Options of {@link upgradeVolume}. */
export interface UpgradeOptions {
  readonly device: BlockDevice;
  /** The committer, after this server's opening is recorded. */
  readonly committer: Committer;
  readonly leadership: Pick<Leadership, "term" | "limit">;
  readonly region: QuorumRegion;
  readonly log: Logger;
  /** True if the kernel proves that the process has exited. */
  readonly isGone: (member: MemberProcess) => Promise<boolean>;
}

/** Upgrades the volume to {@link FORMAT_VERSION}, unless it already has that version, or an older process may still run. */
export async function upgradeVolume(options: UpgradeOptions): Promise<void> {
  const { device, committer, leadership, region, log, isGone } = options;
  const { formatVersion } = committer.committed;
  if (formatVersion === FORMAT_VERSION) return;
  // All in one change, so that no older member joins in between.
  const isUpgraded = await committer.mutate(async (trees) => {
    // The processes of a deploy are often killed. Their successors then start in the new format, and do not wait for the evictions.
    if (formatVersion >= SHARED_FORMAT_VERSION_MIN)
      for (const older of await olderProcessesOf(trees.members)) if (!(await isGone(older))) return false;
    await markSuperBlock(device);
    trees.amend({ formatVersion: FORMAT_VERSION, release: RELEASE });
    if (formatVersion >= SHARED_FORMAT_VERSION_MIN) return true;
    // Format 3 has an epoch already.
    const [recorded = 0n, least] = [committer.committed.tokenEpoch, tokenEpochOfTerm(leadership.term)];
    trees.amend({ tokenEpoch: recorded > least ? recorded : least });
    // Later formats have limits already, and their terms may be laps ahead.
    if (formatVersion === 1) leadership.limit(firstLimits(region, leadership.term));
    return true;
  });
  if (!isUpgraded) return;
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

async function markSuperBlock(device: BlockDevice): Promise<void> {
  const { superBlock } = await readSuperToRenew(device, VOLUME_FORMAT_HASH);
  if (superBlock.formatVersion === FORMAT_VERSION) return;
  const upgraded = {
    ...superBlock,
    formatVersion: FORMAT_VERSION,
    formatHash: VOLUME_FORMAT_HASH,
    release: RELEASE,
  };
  for (const { address, block } of sealSuper(upgraded).toReversed())
    await device.write(blockOffset(address), block, { isDurable: true });
}
