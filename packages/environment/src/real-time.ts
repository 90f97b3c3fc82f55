/*
 * The timers and clocks of the process, whatever a test runner puts in their place. Only drivers and apps import this.
 *
 * A member has heartbeats and leases that other processes judge, and sockets and disks that do not wait for a test to advance its clock.
 * So each function is taken once, when this module loads. If it is a fake already, a substitute is built from what no runner replaces.
 */
import { type Scheduler, type Timer, type Timers, timersOn } from "./runtime/scheduler-timers.ts";

export type { Timer } from "./runtime/scheduler-timers.ts";

interface Builtins {
  readonly "node:perf_hooks": { readonly performance: { now(): number } };
  readonly "node:timers": Timers;
  readonly "node:timers/promises": { readonly scheduler: Scheduler };
  readonly "node:vm": { runInNewContext(code: "Date.now"): () => number };
}

interface Host {
  readonly process: {
    getBuiltinModule<Name extends keyof Builtins>(name: Name): Builtins[Name];
    readonly nextTick: (action: () => void) => void;
  };
  readonly queueMicrotask: (action: () => void) => void;
  readonly Date: { readonly now: () => number };
}

// Node.js, Bun and Deno have these; only their types are missing in this package.
const host = globalThis as unknown as Host;
const timers = realTimers();
const monotonic = host.process.getBuiltinModule("node:perf_hooks").performance;

/** Calls `action` once, after `ms`. */
export const setTimeout: (action: () => void, ms: number) => Timer = timers.setTimeout;

/** Calls `action` every `ms`. */
export const setInterval: (action: () => void, ms: number) => Timer = timers.setInterval;

/** Stops a timer. */
export const clearTimeout: (timer: Timer | undefined) => void = timers.clearTimeout;

/** Stops a timer. */
export const clearInterval: (timer: Timer | undefined) => void = timers.clearInterval;

/** Calls `action` when the event loop has looked for events. */
export const setImmediate: (action: () => void) => void = timers.setImmediate;

/** Calls `action` when the running code has returned. */
export const queueMicrotask: (action: () => void) => void = isOriginal(host.queueMicrotask, "queueMicrotask")
  ? host.queueMicrotask
  : afterPromise;

/** As `process.nextTick`. */
export const nextTick: (action: () => void) => void = isOriginal(host.process.nextTick, "nextTick")
  ? host.process.nextTick
  : afterPromise;

/** As `performance.now`. */
export const monotonicMs: () => number = monotonic.now.bind(monotonic);

/** As `Date.now`. */
export const wallClockMs: () => number = realDateNow();

/** Resolves when the event loop has looked for events. */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

function realTimers(): Timers {
  const found = host.process.getBuiltinModule("node:timers");
  const names = ["setTimeout", "setInterval", "setImmediate", "clearTimeout", "clearInterval"] as const;
  if (names.every((name) => isOriginal(found[name], name))) return found;
  return timersOn(host.process.getBuiltinModule("node:timers/promises").scheduler);
}

/** A new context has a `Date` of its own, and takes a millisecond to make. */
function realDateNow(): () => number {
  const { Date } = host;
  const isNative = /^function Date\(\) \{\s*\[native code\]/.test(Function.prototype.toString.call(Date));
  const { now } = Date;
  return isNative && !isMock(now)
    ? now
    : host.process.getBuiltinModule("node:vm").runInNewContext("Date.now");
}

/** `node:test` binds its fakes, which changes their names. A wrapper that is taken for a fake only costs a little time. */
function isOriginal(found: { readonly name: string }, name: string): boolean {
  return found.name === name && !isMock(found);
}

/** The marks of Sinon's fake timers, which Vitest and Jest use, and of the spies of these three. */
function isMock(found: object): boolean {
  return "clock" in found || "mock" in found || "isSinonProxy" in found;
}

function afterPromise(action: () => void): void {
  void Promise.resolve().then(action);
}
