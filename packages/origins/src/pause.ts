import { setTimeout } from "node:timers/promises";
import { onAbort } from "@holdfast/environment";

/** Waits, without adding one listener for each call to a signal that many calls share. */
export async function pause(ms: number, signal: AbortSignal): Promise<void> {
  const own = new AbortController();
  const unwatch = onAbort(signal, () => own.abort());
  await setTimeout(ms, undefined, { signal: own.signal }).finally(unwatch);
}
