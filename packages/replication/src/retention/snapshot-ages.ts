/*
 * How old snapshots are, counted from the newest one and not from a clock: where no more are made, no history is lost.
 *
 * Clocks go wrong by years: an empty battery, a wrong date typed in. If the newest snapshot is from 2099, all others must not look a
 * lifetime old. So time between neighbours that is too long to be true counts as none, and whatever lies on one side of such a leap keeps
 * its distances. A snapshot that says that it was made after the newest one has no age: nobody can tell it.
 */
import type { DatasetVersion } from "@holdfast/environment";

const DAY_MS = 86_400_000;

/** More than this between two neighbours, forwards or backwards, is a clock that was set: even yearly snapshots are closer. */
export const CLOCK_LEAP_MS: number = 400 * DAY_MS;

/** A snapshot and its age. */
export interface AgedSnapshot {
  readonly version: DatasetVersion;
  /** The time between this snapshot and the newest snapshot, in milliseconds; at least 0. */
  readonly ageMs: number;
}

/** Tells the ages of snapshots, which come from older to newer and stay in that order. Those without an age are left out. */
export function tellAges(snapshots: readonly DatasetVersion[]): readonly AgedSnapshot[] {
  const nowMs = snapshots.at(-1)?.createdMs ?? 0;
  const aged: AgedSnapshot[] = [];
  let ageMs = 0;
  let laterMs = nowMs;
  for (const version of snapshots.toReversed()) {
    if (version.createdMs > nowMs) continue;
    const betweenMs = laterMs - version.createdMs;
    if (Math.abs(betweenMs) <= CLOCK_LEAP_MS) ageMs += betweenMs;
    laterMs = version.createdMs;
    aged.push({ version, ageMs: Math.max(0, ageMs) });
  }
  return aged.reverse();
}
