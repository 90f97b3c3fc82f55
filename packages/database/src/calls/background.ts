/* A worker outlasts the request that starts it. Its jobs must not inherit that request's span, or its values of `AsyncLocalStorage`. */
import { AsyncResource } from "node:async_hooks";
import { outsideBodies } from "@holdfast/mistakes";
import type { Instruments } from "./call-reporter.ts";

/** The context in which the library was loaded. Node.js has no call that makes an empty one. */
const AT_LOAD = new AsyncResource("holdfast");

/** Calls `start` outside of the caller's asynchronous context. */
export function inBackground<R>({ telemetry }: Instruments, start: () => R): R {
  return outsideBodies(() =>
    AT_LOAD.runInAsyncScope(() => (telemetry === undefined ? start() : telemetry.withoutContext(start))),
  );
}
