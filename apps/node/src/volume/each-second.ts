/* One timer for the small chores of all volumes of a thread: waking the event loop costs more than they do. */
import type { Cancel } from "@holdfast/environment";
import { clearInterval, setInterval, type Timer } from "@holdfast/environment/real-time";

const chores: Set<() => void> = new Set();
let timer: Timer | undefined;

/** Calls `chore` once a second. That does not keep the process alive. */
export function eachSecond(chore: () => void): Cancel {
  chores.add(chore);
  timer ??= setInterval(() => chores.forEach((each) => each()), 1000).unref();
  return () => {
    chores.delete(chore);
    if (chores.size > 0) return;
    clearInterval(timer);
    timer = undefined;
  };
}
