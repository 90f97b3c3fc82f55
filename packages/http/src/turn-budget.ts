/*
 * Writes to fast clients finish at once, so many downloads could fill one turn of the event loop for longer than the volume's server waits
 * for a sign of life. All responses therefore share a budget for each turn, in the order in which they ask.
 */
import { setImmediate } from "@holdfast/environment/real-time";

/** A few milliseconds of copying. */
const TURN_BYTES = 4 * 1024 * 1024;

const waiting = new Set<{ readonly bytes: number; readonly proceed: () => void }>();
let spentBytes = 0;

/** Resolves when `bytes`, at least 1, may be sent. */
export function turnFor(bytes: number): Promise<void> {
  return new Promise((proceed) => {
    waiting.add({ bytes, proceed });
    admit();
  });
}

function admit(): void {
  for (const waiter of waiting) {
    if (spentBytes >= TURN_BYTES) return;
    if (spentBytes === 0) setImmediate(beginTurn);
    spentBytes += waiter.bytes;
    waiting.delete(waiter);
    waiter.proceed();
  }
}

function beginTurn(): void {
  spentBytes = 0;
  admit();
}
