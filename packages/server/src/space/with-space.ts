import { NoSpaceError } from "@holdfast/volume";
import type { Compactor } from "../manifest/compactor.ts";

/** Most attempts of a request that keeps losing freed blocks to other requests. */
const SPACE_ATTEMPTS_MAX = 32;

/**
 * Makes a change that takes blocks. Without space it retries whenever blocks were freed, until a whole round of reclaiming frees none. The
 * attempts are limited, because other requests may take the blocks first each time.
 */
export async function withSpace<T>(
  compactor: Pick<Compactor, "reclaim">,
  isForFlush: boolean,
  change: () => Promise<T>,
): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await change();
    } catch (error) {
      const isWorthWaiting = error instanceof NoSpaceError && attempt < SPACE_ATTEMPTS_MAX;
      if (!isWorthWaiting || !(await compactor.reclaim(isForFlush))) throw error;
    }
  }
}
