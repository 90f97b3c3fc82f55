/* One timer for the small chores of all volumes of a thread: waking the event loop costs more than they do. */
import type { Cancel } from "@holdfast/environment";
import { clearInterval, setInterval, type Timer } from "@holdfast/environment/real-time";

const rounds: Map<number, { readonly chores: Set<() => void>; readonly timer: Timer }> = new Map();

/** Calls `chore` every `ms`, together with all others of that interval, so the first call may come sooner. That does not keep the process alive. */
export function repeatTogether(ms: number, chore: () => void): Cancel {
  const chores = rounds.get(ms)?.chores ?? new Set();
  const timer = rounds.get(ms)?.timer ?? setInterval(() => chores.forEach((each) => each()), ms).unref();
  rounds.set(ms, { chores, timer });
  chores.add(chore);
  return () => {
    if (!chores.delete(chore) || chores.size > 0) return;
    clearInterval(timer);
    rounds.delete(ms);
  };
}
