/*
 * Times as people write them: 90s, 10m, 1h30m.
 */
import { UsageError } from "./errors.ts";

const UNITS: readonly (readonly [unit: string, ms: number])[] = [
  ["w", 604_800_000],
  ["d", 86_400_000],
  ["h", 3_600_000],
  ["m", 60_000],
  ["s", 1000],
];

/** Longest time that can be given, in milliseconds: ten years. */
const DURATION_MAX_MS = 315_360_000_000;

/** Milliseconds of `10m`, `1h30m` and the like. @throws {@link UsageError} */
export function parseDuration(text: string): number {
  const parts = [...text.matchAll(/(\d+(?:\.\d+)?)\s*([wdhms])\s*/g)];
  const ms = parts.reduce(
    (sum, [, count, unit]) =>
      sum + Number(count) * (UNITS.find(([name]) => name === unit)?.[1] ?? Number.NaN),
    0,
  );
  const isWhole = parts.reduce((length, [part]) => length + part.length, 0) === text.length;
  if (!isWhole || !(ms >= 1000 && ms <= DURATION_MAX_MS))
    throw new UsageError(
      `"${text}" is not a duration of at least 1 s and at most ten years: write 90s, 10m, 2h or 1d`,
    );
  return ms;
}

/** `2 h 5 min` and the like: at most the two largest units. */
export function formatDuration(ms: number): string {
  let rest = Math.max(0, Math.round(ms / 1000)) * 1000;
  const words: string[] = [];
  for (const [unit, size] of UNITS) {
    const count = Math.floor(rest / size);
    if (words.length === 0 && count === 0) continue;
    rest -= count * size;
    words.push(count === 0 ? "" : `${count} ${unit === "m" ? "min" : unit}`);
    if (words.length === 2) break;
  }
  return words.filter(Boolean).join(" ") || "0 s";
}
