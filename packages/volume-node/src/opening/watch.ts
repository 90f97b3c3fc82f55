/* An opening may wait indefinitely, so it reports the reason: in the log or, without one, as a process warning. */
import { availableParallelism, loadavg } from "node:os";
import { type Cancel, type Logger, visible, withoutSecrets } from "@holdfast/environment/internal";
import type { Awaited } from "@holdfast/member/internal";
import { locationOf } from "@holdfast/monitoring";
import { backgroundClock } from "@holdfast/platform-node/internal";

/** Waits are counted in timer ticks of this length, so that a paused process does not warn when it resumes. */
const LOOK_EVERY_MS = 1000;

/** A known obstacle is reported after this many ticks. */
const BLOCKED_LOOKS = 3;

/** Any other wait is reported after this many ticks times the load per processor, because openings are slow on a busy machine. */
const SLOW_LOOKS = 5;
const SLOW_LOOKS_MAX = 60;

/** Reports a long wait once, and once more if an obstacle appears later. */
export function watchOpening(url: string, log: Logger | undefined, awaited: () => Awaited): Cancel {
  let lookCount = 0;
  let hasTold = false;
  const arm = (): Cancel => backgroundClock.at(backgroundClock.now() + LOOK_EVERY_MS, look);
  let cancel = arm();
  return () => cancel();

  function look(): void {
    lookCount += 1;
    const { text, isBlocked } = awaited();
    const isDue = isBlocked ? lookCount >= BLOCKED_LOOKS : !hasTold && lookCount >= slowLooks();
    if (!isDue || !isBlocked) cancel = arm();
    if (!isDue) return;
    hasTold = true;
    const facts = { event: "opening.waits", awaited: text };
    if (log !== undefined) return log.warn(facts, "the opening of the volume waits");
    const message = `opening ${withoutSecrets(locationOf(url))} waits for ${text}`;
    process.emitWarning(visible(message), { type: "HoldfastWarning", code: facts.event });
  }
}

function slowLooks(): number {
  // Deno gives the load only with a permission of its own.
  const [load = 0] = "deno" in process.versions ? [] : loadavg();
  return Math.min(SLOW_LOOKS_MAX, SLOW_LOOKS * Math.max(1, load / availableParallelism()));
}
