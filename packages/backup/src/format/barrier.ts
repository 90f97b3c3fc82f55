/*
 * A *barrier* is a file that releases 0.5 and 0.6 wrote to keep release 0.3 from restoring outdated data. It looks like a
 * history without pieces that continues its parent after the highest number of format 6. Readers skip it, and pruning
 * deletes it with its parent.
 */
import { MOMENTS_PER_CLAIM } from "./claim-names.ts";
import { HISTORIES, type History, shortHash } from "./names.ts";

const AFTER = MOMENTS_PER_CLAIM - 1;

/** The key of a history's barrier. Its creation time is 0, so each moment under a claim counts as later than the barrier. */
export function barrierKey({ id, number }: History): string {
  return `${HISTORIES}${String(number + 1).padStart(6, "0")}-0-${shortHash(id, 12)}.follows.${id}.${AFTER}/barrier`;
}

/** True if this history is only a barrier. */
export function isBarrier({ createdMs, link }: History): boolean {
  return createdMs === 0 && link?.after === AFTER;
}
