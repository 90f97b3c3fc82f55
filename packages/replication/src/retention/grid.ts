/*
 * Keeps snapshots that get sparser with age: `1x6h(keep=all) | 14x3h | 21x1d`.
 *
 * From the newest snapshot backwards, time is cut into 1 hour, then 24 times 1 hour, then 30 times 1 day. Of each piece the oldest
 * snapshot stays, or as many of them as `keep` says. The oldest, since it is the first to move on into the next piece, where it will be
 * the one that is needed. What is older than all pieces goes.
 */
import { pacedAges } from "./paced-ages.ts";
import type { AgedSnapshot } from "./snapshot-ages.ts";

/** Pieces of time of one length. */
interface Span {
  readonly count: number;
  readonly lengthMs: number;
  /** How many snapshots stay in each piece; Infinity for all. */
  readonly keep: number;
  /** Age at which the first piece begins; it belongs to it, and the age at the end to the next one. */
  readonly startMs: number;
}

/** Pieces of time from the newest snapshot backwards. */
export type Grid = readonly Span[];

const unitsMs: Readonly<Record<string, number>> = {
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  w: 604_800_000,
};

/** Reads a grid; `fail` makes the error for what is wrong. */
export function parseGrid(text: string, fail: (problem: string) => Error): Grid {
  const spans: Span[] = [];
  for (const part of text.split("|").map((written) => written.trim())) {
    const found = /^(\d+)\s*x\s*(\d+)\s*([smhdw])\s*(?:\(\s*keep\s*=\s*(all|\d+)\s*\))?$/.exec(part);
    if (found === null)
      throw fail(
        `"${part}" must be like 24x1h or 24x1h(keep=all), with s, m, h, d or w for seconds, minutes, hours, days or weeks`,
      );
    const [, count, length, unit = "", keep = "1"] = found;
    const previous = spans.at(-1);
    const span: Span = {
      count: Number(count),
      lengthMs: Number(length) * (unitsMs[unit] ?? Number.NaN),
      keep: keep === "all" ? Infinity : Number(keep),
      startMs: previous === undefined ? 0 : endOf(previous),
    };
    if (!(span.count > 0 && span.lengthMs > 0 && span.keep > 0))
      throw fail(`"${part}" has a 0: each number must be at least 1`);
    if (!Number.isSafeInteger(endOf(span))) throw fail(`"${part}" is too long a period`);
    // Snapshots that went from a coarse piece would be missing in a finer one behind it.
    if (previous !== undefined && previous.keep !== Infinity && span.lengthMs < previous.lengthMs)
      throw fail(
        `"${part}" is finer than what comes before it: lengths must grow with age${unit === "m" ? "; m is minutes, write 30d for a month" : ""}`,
      );
    spans.push(span);
  }
  return spans;
}

/** The snapshots that stay. */
export function keptByGrid(grid: Grid, snapshots: readonly AgedSnapshot[]): readonly AgedSnapshot[] {
  const counts = new Map<string, number>();
  const agesMs = pacedAges(
    snapshots.map(({ version }) => version),
    (ageMs) => (grid.find((span) => ageMs < endOf(span)) ?? grid.at(-1))?.lengthMs ?? 0,
  );
  return snapshots.filter((_, position) => {
    const ageMs = agesMs[position] ?? 0;
    const index = grid.findIndex((span) => ageMs < endOf(span));
    const span = grid[index];
    if (span === undefined) return false;
    const piece = `${index}:${Math.floor((ageMs - span.startMs) / span.lengthMs)}`;
    const count = (counts.get(piece) ?? 0) + 1;
    counts.set(piece, count);
    return count <= span.keep;
  });
}

function endOf({ startMs, count, lengthMs }: Span): number {
  return startMs + count * lengthMs;
}
