/*
 * The barrier keeps release 0.3 from restoring the last moment of format 6 as the newest. That release refuses the mark of a history too,
 * but advises to move the mark away.
 *
 * A barrier looks like a history without pieces, which follows the last number below those of claims. Release 0.3 takes it for the heir,
 * and refuses without naming a way to older data. Release 0.4 sees that the parent has gone on, and passes it by.
 */
import { MOMENTS_PER_CLAIM } from "./claim-names.ts";
import { HISTORIES, type History, shortHash } from "./names.ts";

const AFTER = MOMENTS_PER_CLAIM - 1;

/** The key of the barrier behind a history. Its time is 0, so each moment under a claim outlives it. */
export function barrierKey({ id, number }: History): string {
  return `${HISTORIES}${String(number + 1).padStart(6, "0")}-0-${shortHash(id, 12)}.follows.${id}.${AFTER}/barrier`;
}

/** True for the folder of a barrier. */
export function isBarrier({ createdMs, link }: History): boolean {
  return createdMs === 0 && link?.after === AFTER;
}
