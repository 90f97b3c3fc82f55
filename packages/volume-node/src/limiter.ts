/* Limits the concurrency of costly work that one event triggers on all volumes of a thread. */
import { Semaphore, sleep } from "@holdfast/environment/internal";
import { backgroundClock } from "@holdfast/platform-node/internal";

/** Work that takes longer is waiting for its own disk or members. It keeps running, but releases its slot. */
const SLOT_MS_MAX = 2000;

/** Runs work as soon as a slot is free. */
export type Limiter = <T>(work: () => Promise<T>) => Promise<T>;

/** Creates a limiter with `count` slots. */
export function createLimiter(count: number): Limiter {
  const slots = new Semaphore(count);
  return (work) =>
    new Promise((resolve) => {
      void slots.run(async () => {
        const over = new AbortController();
        resolve(work().finally(() => over.abort()));
        await Promise.allSettled([sleep(backgroundClock, SLOT_MS_MAX, over.signal)]);
      });
    });
}
