import { NoSpaceError } from "@holdfast/volume";
import type { Compactor } from "../manifest/compactor.ts";
import { SpaceWait } from "../manifest/reclaiming.ts";

/** A request gives up after this many attempts between which the free space has not risen, because others took what was freed. */
const VAIN_ATTEMPTS_MAX = 32;

/** Makes a change that takes blocks. Without space it retries whenever blocks were freed, as long as reclaiming makes progress. */
export async function withSpace<T>(
  compactor: Pick<Compactor, "reclaim">,
  isForFlush: boolean,
  change: (wait: SpaceWait) => Promise<T>,
): Promise<T> {
  for (const wait = new SpaceWait(); ;) {
    try {
      return await change(wait);
    } catch (error) {
      wait.vainCount += 1;
      const isWorthWaiting = error instanceof NoSpaceError && wait.vainCount < VAIN_ATTEMPTS_MAX;
      if (!isWorthWaiting || !(await compactor.reclaim(isForFlush, wait))) throw error;
    }
  }
}
