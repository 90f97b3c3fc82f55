import { setTimeout as sleep } from "node:timers/promises";
import type { Dataset } from "@holdfast/datasets";

/**
 * Writes keys under "busy/" until the log has lost a position. The pauses let watchers keep up. No watcher may run in the member of `items`,
 * whose cached pages would still have the position.
 */
export async function writeUntilTrimmed(items: Dataset, from: string): Promise<void> {
  const value = new Uint8Array(50_000);
  for (let count = 0; ; count += 1) {
    await items.put(`busy/${count % 10}`, value);
    await sleep(10);
    try {
      if (count > 0) await items.watch({ from }).ready;
    } catch (error) {
      if (Reflect.get(Object(error), "code") === "ERR_HOLDFAST_WATCH_EXPIRED") return;
      throw error;
    }
  }
}
