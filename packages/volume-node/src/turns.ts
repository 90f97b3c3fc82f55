/* Lets the volumes of a thread do costly work a few at a time, when one event gives it to all of them. */
import { Semaphore, sleep } from "@holdfast/environment/internal";
import { backgroundClock } from "@holdfast/platform-node/internal";

/** Work that takes longer waits for its own disk or members. It goes on, and lets the next begin. */
const TURN_MS_MAX = 2000;

/** Runs work when its turn has come. */
export type InTurn = <T>(work: () => Promise<T>) => Promise<T>;

/** Turns for so many at a time. */
export function turnsOf(count: number): InTurn {
  const turns = new Semaphore(count);
  return (work) =>
    new Promise((resolve) => {
      void turns.run(async () => {
        const over = new AbortController();
        resolve(work().finally(() => over.abort()));
        await Promise.allSettled([sleep(backgroundClock, TURN_MS_MAX, over.signal)]);
      });
    });
}
