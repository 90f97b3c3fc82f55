/*
 * Connecting while one server may just be replaced by another.
 *
 * One that ends still takes connections, and answers none. So nobody waits for one answer alone: while the first attempt
 * goes on, for as long as a slow server may take, others ask whoever answers by now. Two at most are under way.
 */
import type { Cancel } from "@holdfast/environment";
import { onAbort } from "@holdfast/environment/stable";
import { clearInterval, setInterval } from "@holdfast/environment/real-time";
import { NbdProtocolError } from "./nbd-error.ts";

/** What is dialled here: it is left when another one was faster. */
interface Leavable {
  leave(cause: Error): void;
}

/** So often whoever answers by now is asked, in milliseconds: those who share a volume must be back within a second. */
const ANOTHER_AFTER_MS = 300;

/**
 * Resolves with the connection that is there first.
 *
 * @param dial - Connects; gives up by its signal, and by itself after a time.
 * @throws what the first attempt failed with.
 */
export function dialAgain<T extends Leavable>(
  dial: (signal: AbortSignal) => Promise<T>,
  signal: AbortSignal | undefined,
  anotherAfterMs: number = ANOTHER_AFTER_MS,
): Promise<T> {
  const over = new NbdProtocolError("another attempt takes its place");
  return new Promise((resolve, reject) => {
    let isDone = false;
    const attempt = (failed: (error: unknown) => void): Cancel => {
      const ending = new AbortController();
      const unwatch = onAbort(signal, () => ending.abort(signal?.reason));
      dial(ending.signal)
        .then((connection) => (isDone ? connection.leave(over) : won(connection)), failed)
        .finally(unwatch);
      return () => ending.abort(over);
    };
    const finish = (): void => {
      isDone = true;
      clearInterval(timer);
      giveUpFirst();
      giveUpOther();
    };
    const won = (connection: T): void => {
      finish();
      resolve(connection);
    };
    let giveUpOther: Cancel = nothing;
    const timer = setInterval(() => {
      giveUpOther();
      // Why it fails says less than why the first one does.
      giveUpOther = attempt(nothing);
    }, anotherAfterMs);
    timer.unref();
    const giveUpFirst = attempt((error) => {
      if (isDone) return;
      finish();
      reject(error);
    });
  });
}

function nothing(): void {}
