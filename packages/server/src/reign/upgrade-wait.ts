/* Mixed releases keep the older format. The upgrade follows when the last older process has left or is confirmed dead. */
import { type Clock, sleep } from "@holdfast/environment/internal";
import { FORMAT_VERSION } from "@holdfast/volume/internal";
import { namesOf, olderProcessesOf } from "../membership/older-processes.ts";
import { type UpgradeOptions, upgradeVolume } from "./upgrade.ts";

const LOOK_EVERY_MS = 1000;

/** So many looks in a row must agree, because an evicted process confirms its own end just before it joins again. */
const AGREEING_LOOKS = 5;

/** Resolves when the volume has the format of this release, or the reign has ended. */
export async function upgradeWhenAlone(options: UpgradeOptions, clock: Clock): Promise<void> {
  const { committer, log } = options;
  let [seen, looksCount] = ["", 0];
  while (committer.committed.formatVersion < FORMAT_VERSION && !committer.isStopped) {
    const older = await committer.readCommitted((trees) => olderProcessesOf(trees.members));
    const state = older.map(({ rid, isEvicted }) => `${rid} ${isEvicted}`).join();
    [seen, looksCount] = [state, state === seen ? looksCount + 1 : 1];
    const [first] = older;
    if (first === undefined && looksCount >= AGREEING_LOOKS) await upgradeVolume(options);
    if (first !== undefined && looksCount === AGREEING_LOOKS) {
      const awaited = namesOf(older);
      if (older.every(({ isEvicted }) => isEvicted))
        log.warn(
          { event: "upgrade.unconfirmed", awaited, rid: first.rid },
          "the upgrade of the format waits until the end of an older process is confirmed",
        );
      else
        log.info(
          { event: "upgrade.awaited", awaited },
          "the volume keeps its format for members of an earlier release",
        );
    }
    await sleep(clock, LOOK_EVERY_MS);
  }
}
