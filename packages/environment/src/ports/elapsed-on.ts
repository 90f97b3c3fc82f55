import type { Clock } from "./ports.ts";

/** The time that includes suspensions of the machine. It measures how long an answer is trusted, because others go on meanwhile. */
export function elapsedOn(clock: Clock): number {
  return clock.elapsed?.() ?? clock.now();
}
