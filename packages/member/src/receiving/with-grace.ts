import { type Cancel, CancelledError, type Clock, onAbort } from "@holdfast/environment/internal";
import type { ReceiveCall } from "./sorted-run-session.ts";

/** How long a cancelled call waits for its clean-up: enough for a few commits. */
const GRACE_MS = 2000;

/**
 * Settles like `work`, which watches the signal itself and tidies up. So a cancelled rollback returns when its dataset is writable again.
 * If that takes too long, for example without a server, the call rejects and the work ends in the background.
 */
export function withGrace<T>(work: Promise<T>, { signal, what }: ReceiveCall, clock: Clock): Promise<T> {
  return new Promise((resolve, reject) => {
    let cancelTimer: Cancel | undefined;
    const unwatch = onAbort(signal, () => {
      cancelTimer = clock.at(clock.now() + GRACE_MS, () =>
        reject(new CancelledError(what, { cause: signal?.reason })),
      );
    });
    void work.then(resolve, reject).finally(() => {
      unwatch();
      cancelTimer?.();
    });
  });
}
