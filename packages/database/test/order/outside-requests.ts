/* Requests that a transaction's body sets off, but that run outside its asynchronous context, as other requests of a service do. */
import { EventEmitter, on } from "node:events";
import { setImmediate as nextTurn } from "node:timers/promises";

export interface OutsideRequests {
  /** Starts one request, and does not wait for its end. */
  readonly arrive: () => Promise<void>;
  /** Waits for all requests, and rejects if one has failed. */
  readonly end: () => Promise<void>;
}

export function outsideRequests(request: () => Promise<unknown>): OutsideRequests {
  const [arrivals, made] = [new EventEmitter(), [] as Promise<unknown>[]];
  const serving = (async () => {
    for await (const [isLast] of on(arrivals, "request")) {
      if (isLast === true) return;
      made.push(request());
    }
  })();
  return {
    async arrive() {
      arrivals.emit("request");
      await nextTurn();
    },
    async end() {
      arrivals.emit("request", true);
      await serving;
      await Promise.all(made);
    },
  };
}
