import { banksCount, type QuorumRegion } from "./region.ts";
import { readyArea } from "./term-keeping.ts";
import { type TermLimits, termsLeft } from "./term-limits.ts";

/** How far the terms of a volume are used up. */
export interface TermUsage {
  /** Terms used, of as many as there are slots: those that are left can be won before other slots are prepared, or renewed. */
  readonly used: number;
  /** Terms there are at most before that. */
  readonly max: number;
  /** Share of the terms that the use has reached. */
  readonly level: TermLevel;
}

/**
 * Below 50 %; from 50 %; from 80 %; from 95 %; none left. Where slots are prepared again, these are shares of the last open bank, and half of it
 * is plenty: the next bank is due only then.
 */
export type TermLevel = "plenty" | "half" | "low" | "critical" | "exhausted";

/** How far the terms are used up when `term` is the latest, and the newest record says this of their limits. */
export function termUsage(region: QuorumRegion, term: bigint, terms?: TermLimits): TermUsage {
  const area = terms === undefined ? region : readyArea(region, terms);
  const max = area.termsMax;
  const left = termsLeft(region, terms, term);
  const used = Math.max(0, max - left);
  if (terms === undefined) return { used, max, level: levelOf((used / max) * 100, left <= 0) };
  const level = levelOf(100 - (100 * left * banksCount(area)) / max, left <= 0);
  return { used, max, level: level === "half" ? "plenty" : level };
}

function levelOf(usedPercent: number, isLast: boolean): TermLevel {
  if (isLast) return "exhausted";
  if (usedPercent >= 95) return "critical";
  if (usedPercent >= 80) return "low";
  return usedPercent >= 50 ? "half" : "plenty";
}
