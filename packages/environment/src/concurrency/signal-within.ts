/*
 * A time limit on top of a caller's signal.
 *
 * `AbortSignal.any` holds its sources weakly, and the timer of `AbortSignal.timeout` holds its signal weakly. On Node.js 26.15 a limit
 * that is reachable only through `any` is therefore garbage-collected and never fires, once its last listener has been removed. Here the
 * combined signal keeps its sources alive for as long as it is referenced.
 */
import { makeAborter } from "../runtime/web-globals.ts";

/** Longest time, in milliseconds, that a timer of the platform runs. */
const TIMER_MS_MAX = 0x7fff_ffff;

const signals = (
  globalThis as unknown as {
    readonly AbortSignal: {
      timeout(ms: number): AbortSignal;
      any(sources: readonly AbortSignal[]): AbortSignal;
    };
  }
).AbortSignal;

const sourcesOf: WeakMap<AbortSignal, readonly AbortSignal[]> = new WeakMap();

/**
 * A signal that aborts after `ms` milliseconds, with a `TimeoutError` as its reason, or when `signal` does, with the reason of that one. It keeps no
 * process alive.
 *
 * @param ms - Fractions are rounded up. More than 2^31 − 1, `Infinity` for example, is no limit.
 */
export function signalWithin(ms: number, signal?: AbortSignal): AbortSignal {
  const limits = ms > TIMER_MS_MAX ? [] : [signals.timeout(Math.ceil(ms))];
  const sources = signal === undefined ? limits : [signal, ...limits];
  const [only = makeAborter().signal] = sources;
  if (sources.length < 2) return only;
  const either = signals.any(sources);
  sourcesOf.set(either, sources);
  return either;
}
