/*
 * Whether a count has grown by more than a share. On a busy machine a run takes longer, so timers run often enough to be counted.
 * Therefore the least of several attempts decides.
 */
import type { Measure } from "../contest.ts";

const ATTEMPTS_MAX = 3;

/** The outcome of a check. */
export interface Growth {
  /** The count of each attempt. */
  readonly counts: readonly number[];
  readonly limit: number;
  readonly isAllowed: boolean;
}

/** Counts until an attempt is within the limit, or none is left. */
export async function checkGrowth(recorded: number, count: Measure, share: number = 1 / 5): Promise<Growth> {
  const limit = recorded + Math.floor(recorded * share);
  const counts: number[] = [];
  while (counts.length < ATTEMPTS_MAX && Math.min(...counts) > limit) counts.push(await count());
  return { counts, limit, isAllowed: Math.min(...counts) <= limit };
}
