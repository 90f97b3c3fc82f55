/* Finds lifetimes in the wrong unit, and times that are confused with durations. */
import type { ItemLifetimeOptions } from "../options.ts";
import type { Mistake } from "./mistake.ts";

const DAY_MS = 86_400_000;

/** In 1973. Times in seconds and usual durations are below it, and present times in milliseconds are far above. */
const EARLY_MS = 1e11;

/** The mistake in a lifetime, which need not be validated yet. */
export function mistakeInLifetime(
  { expiresMs, expiresAtMs }: ItemLifetimeOptions,
  clock: { wallMs(): number },
): Mistake | undefined {
  const code = "mistake.lifetime";
  // 0 and 1 are ways to say "already over", and the clock of a test may begin in 1970.
  if (
    typeof expiresAtMs === "number" &&
    expiresAtMs > 1 &&
    expiresAtMs < EARLY_MS &&
    clock.wallMs() > 2 * EARLY_MS
  )
    return {
      code,
      text: `has expiresAtMs: ${expiresAtMs}, which is decades ago: multiply seconds by 1000, or pass a duration as expiresMs`,
    };
  if (typeof expiresMs !== "number" || expiresMs < EARLY_MS || expiresMs % DAY_MS === 0) return undefined;
  return Math.abs(expiresMs - clock.wallMs()) < 400 * DAY_MS
    ? {
        code,
        text: `has expiresMs: ${expiresMs}, which lasts for decades: pass a point in time as expiresAtMs`,
      }
    : undefined;
}
