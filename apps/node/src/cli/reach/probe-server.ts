import { sleep } from "@holdfast/environment/internal";
import { nodeClock } from "@holdfast/platform-node";

const PROBE_EVERY_MS = 1000;

/** Long work has no time limit, so a small request beside it finds out whether a server still answers. Rejects when `ask` does, or the signal aborts. */
export async function probeServer(ask: () => Promise<void>, signal: AbortSignal): Promise<never> {
  for (;;) {
    await sleep(nodeClock, PROBE_EVERY_MS, signal);
    await ask();
  }
}
