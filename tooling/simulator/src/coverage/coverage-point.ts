/** How often a point is met. */
export type Frequency = "common" | "rare" | "seldom";

/** One thing that must happen sometimes. */
export interface CoveragePoint {
  readonly name: string;
  readonly frequency: Frequency;
  /** What happens there. */
  readonly what: string;
  /** Counters whose sum it is; the one of its name by default. */
  readonly counters?: readonly string[];
}
