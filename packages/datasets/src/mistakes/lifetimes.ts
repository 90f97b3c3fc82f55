/* Finds times in the wrong unit, and times that are confused with durations. */
import type { Mistake } from "./mistake.ts";

const YEAR_MS = 365 * 86_400_000;

/** In 1973. Times in seconds and usual durations are below it, and present times in milliseconds are far above. */
const EARLY_MS = 1e11;

/** The times from 2021 to 2068, as durations. The usual ways to say "forever", 50, 99 and 100 years, lie outside. */
const PRESENT_MS = { min: 51 * YEAR_MS, max: 98 * YEAR_MS };

const code = "mistake.lifetime";

/** The mistake in a lifetime, which need not be validated yet. */
export function mistakeInLifetime(
  { expiresMs, expiresAtMs }: { readonly expiresMs?: unknown; readonly expiresAtMs?: unknown },
  clock: { wallMs(): number },
): Mistake | undefined {
  if (expiresAtMs === undefined)
    return mistakeInDuration("expiresMs", expiresMs, "pass a point in time as expiresAtMs");
  const ms = isDate(expiresAtMs) ? expiresAtMs.getTime() : expiresAtMs;
  if (typeof ms !== "number") return undefined;
  if (isPresent(ms / 1000))
    return { code, text: `has expiresAtMs: ${ms}, which is a time in microseconds: divide it by 1000` };
  // 0 and 1 are ways to say "already over", and the clock of a test may begin in 1970.
  if (!(ms > 1 && ms < EARLY_MS && clock.wallMs() > 2 * EARLY_MS)) return undefined;
  return {
    code,
    text: `has expiresAtMs: ${ms}, which is decades ago: multiply seconds by 1000, or pass a duration as expiresMs`,
  };
}

/** The mistake of giving a point in time to the option `name`, which takes a duration. */
export function mistakeInDuration(name: string, ms: unknown, advice: string): Mistake | undefined {
  if (typeof ms !== "number" || !isPresent(ms)) return undefined;
  return { code, text: `has ${name}: ${ms}, which lasts for decades: ${advice}` };
}

function isPresent(ms: number): boolean {
  return ms >= PRESENT_MS.min && ms <= PRESENT_MS.max;
}

function isDate(value: unknown): value is Date {
  return typeof value === "object" && Object.prototype.toString.call(value) === "[object Date]";
}
