/*
 * Limits the concurrent dials of the clients in one process. A member cuts off more than 64 handshakes of one host, and hundreds of dials
 * at once would keep this process from finishing any of them in time.
 */
import { BoundedSemaphore } from "@holdfast/remote";

const DIALS_MAX = 32;

/** A dial to a silent address delays other dials by at most this time. */
export const SLOT_MS_MAX = 500;

const dials = new BoundedSemaphore(DIALS_MAX);

/** Waits for a free dial slot, and resolves with the function that releases it. */
export function takeDialSlot(signal: AbortSignal): Promise<() => void> {
  return new Promise((resolve, reject) => {
    const holdSlot = async (): Promise<void> => {
      const over = Promise.withResolvers<void>();
      // oxlint-disable-next-line no-restricted-globals -- under fake timers a slot is held as long as its dial, which has a real limit
      const timer = setTimeout(() => over.resolve(), SLOT_MS_MAX);
      resolve(() => over.resolve());
      await over.promise;
      // oxlint-disable-next-line no-restricted-globals -- as above
      clearTimeout(timer);
    };
    dials.run(holdSlot, signal).catch(reject);
  });
}
