/*
 * The pause before an election that would take one of the last spares.
 *
 * Each opening takes a spare, and only a server's second commit refills them. While one server after the other ends before that commit,
 * the cause is likely to strike the next one too. So the remaining spares are spread over a longer time.
 */
import type { VolumeState } from "@holdfast/volume";

/** The pause before the last spare is taken, in milliseconds. Each further spare divides it by three. */
const LAST_SPARE_HOLD_MS = 27_000;

/** An opening with a time limit spends no more than this share of it in the pause. Otherwise short commands would never be elected. */
const LIMIT_SHARE = 0.25;

/**
 * How much longer a voter waits before it campaigns on a volume in this state, in milliseconds.
 *
 * @param limitMs - How long the voter waits for a server at most.
 */
export function spareHoldMs(
  { spares, orphans }: Pick<VolumeState, "spares" | "orphans">,
  limitMs: number,
): number {
  // Every opening sets the grants of its predecessor aside. Grants of two terms mean two openings in a row without a second commit.
  const isRepeated = new Set(orphans.map(({ term }) => term)).size >= 2;
  if (!isRepeated || spares.length === 0) return 0;
  return Math.floor(Math.min(LAST_SPARE_HOLD_MS / 3 ** (spares.length - 1), LIMIT_SHARE * limitMs));
}
