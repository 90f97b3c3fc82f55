/*
 * Keeps file calls out of the thread pool of Node.js while the application has filled it (docs/internals/protocols/host-io.md).
 *
 * A call in the pool's queue cannot be withdrawn, and a write must not be made twice: the late copy could overwrite newer data. So a probe goes
 * first, a job that fills a few bytes. The queue is served in order. Once the bytes change, nothing waits in it, and the probe's thread is
 * about to be free. The calls follow before any other code of this thread runs. Otherwise they wait here, for the spare thread or for the next
 * probe. Calls that may be made twice need no probe unless they are late.
 */
import { randomFill } from "node:crypto";
import { monotonicMs, setTimeout, type Timer } from "@holdfast/environment/real-time";
import { ProbeNaps } from "./probe-naps.ts";
import { SpareThread } from "./spare-thread.ts";

/** A free thread with a free processor starts a probe within this time. After it the calling thread naps, each time as long as it has waited. */
const SPIN_MS = 0.06;

/** The usual size of the pool. A probe behind so many of our own calls waits for a device, so the event loop does not wait for it. */
const POOL_THREADS = 4;

/** Calls that are under way or waiting are looked at this often. */
const LOOK_MS = 50;

/** The two ways to make one call. Neither may wait for anything before it hands the call over. */
export interface FileCall<T> {
  /** Absent if only the spare thread can make the call. */
  readonly inPool?: (() => Promise<T>) | undefined;
  readonly inThread: (thread: SpareThread) => Promise<T>;
}

interface Waiting {
  readonly call: FileCall<unknown>;
  readonly resolve: (result: Promise<unknown>) => void;
  readonly look: number;
}

interface Watched {
  readonly stuck: () => void;
  readonly look: number;
}

/** The pool, as one thread sees it. */
export class ThreadPool {
  readonly spare: SpareThread = new SpareThread(() => this.#dispatch());
  readonly #naps = new ProbeNaps();
  readonly #watched = new Set<Watched>();
  readonly #waiting: Waiting[] = [];
  /** A probe that did not start in time, until it has come back. */
  #lateProbe: Int32Array | undefined;
  #lateSinceMs = 0;
  #inPoolCount = 0;
  #lookCount = 0;
  #timer: Timer | undefined;

  /** True while the pool may be full. */
  get isInDoubt(): boolean {
    return this.#lateProbe !== undefined;
  }

  /** True if a probe has waited for longer than a thread waits for a processor. */
  get isFull(): boolean {
    return (
      this.#lateProbe !== undefined &&
      !hasStarted(this.#lateProbe) &&
      monotonicMs() - this.#lateSinceMs >= LOOK_MS / 2
    );
  }

  /** Makes a call exactly once, on a thread that is free. */
  once<T>(call: FileCall<T>): Promise<T> {
    return new Promise<unknown>((resolve) => {
      this.#waiting.push({ call, resolve, look: this.#lookCount });
      // Calls that are made together share a probe.
      void Promise.resolve().then(() => this.#dispatch());
    }) as Promise<T>;
  }

  /** Makes a call at once in the pool. If the pool turns out to be full, the result is that of `instead`, and the call still happens later. */
  attempt<T>(inPool: () => Promise<T>, instead: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const watched = { stuck: () => resolve(instead()), look: this.#lookCount };
      this.#watched.add(watched);
      this.#setTimer();
      const ended = (): void => {
        this.#watched.delete(watched);
        this.#setTimer();
      };
      const made = this.#counted(inPool);
      made.then(resolve, reject);
      made.then(ended, ended);
    });
  }

  #dispatch(): void {
    if (!this.spare.isPossible || (!this.isInDoubt && this.#waiting.length > 0 && this.#probe()))
      for (const waiting of this.#waiting.splice(0)) {
        const { inPool } = waiting.call;
        if (inPool === undefined) this.#waiting.push(waiting);
        else waiting.resolve(this.#counted(inPool));
      }
    const next = this.spare.isFree ? this.#waiting.shift() : undefined;
    next?.resolve(next.call.inThread(this.spare));
    this.#setTimer();
  }

  async #counted<T>(inPool: () => Promise<T>): Promise<T> {
    this.#inPoolCount += 1;
    try {
      return await inPool();
    } finally {
      this.#inPoolCount -= 1;
    }
  }

  /** True if the pool has a free thread now. */
  #probe(): boolean {
    const limitMs = this.#inPoolCount < POOL_THREADS ? this.#naps.limitMs(monotonicMs()) : 0;
    const probe = PROBES.pop()?.fill(0) ?? new Int32Array(new SharedArrayBuffer(8));
    randomFill(probe, () => {
      PROBES.push(probe);
      if (this.#lateProbe !== probe) return;
      // That proves nothing about the present: the application may have filled the pool since.
      this.#lateProbe = undefined;
      this.#naps.returned({ beganMs: this.#lateSinceMs, limitMs }, monotonicMs());
      this.#dispatch();
    });
    let napCount = 0;
    for (const beganMs = monotonicMs(); !hasStarted(probe);) {
      const waitedMs = monotonicMs() - beganMs;
      if (waitedMs >= Math.max(SPIN_MS, limitMs) && !hasStarted(probe)) {
        this.#lateProbe = probe;
        this.#lateSinceMs = beganMs;
        return false;
      }
      if (waitedMs < SPIN_MS) continue;
      // The woken thread may wait behind other work. A further job wakes a second one, which can have the processor that the nap frees.
      if (napCount === 0) randomFill(new Uint8Array(1), () => {});
      napCount += 1;
      Atomics.wait(probe, 0, 0, Math.min(waitedMs, limitMs - waitedMs));
      this.#naps.napped(beganMs + waitedMs, monotonicMs());
    }
    this.#naps.started();
    return true;
  }

  /** A timer for each call would cost more than one that runs out unused. */
  #setTimer(): void {
    if (this.#waiting.length > 0 || this.#watched.size > 0)
      (this.#timer ??= setTimeout(() => this.#look(), LOOK_MS)).ref();
    else this.#timer?.unref();
  }

  #look(): void {
    this.#timer = undefined;
    this.#lookCount += 1;
    // It was there at the look before this one. So a single long turn of the event loop makes nothing late.
    const isLate = ({ look }: Watched | Waiting): boolean => look < this.#lookCount - 1;
    const oldest = this.#waiting[0];
    if (oldest !== undefined && isLate(oldest)) this.spare.start();
    const late = this.spare.isPossible ? [...this.#watched].filter(isLate) : [];
    if (late.length > 0 && !this.isInDoubt) this.#probe();
    else if (late.length > 0 && this.isFull) {
      this.spare.start();
      for (const watched of late) {
        this.#watched.delete(watched);
        watched.stuck();
      }
    }
    this.#setTimer();
  }
}

/** Probes that have come back, for the next use. */
const PROBES: Int32Array[] = [];

function hasStarted(probe: Int32Array): boolean {
  return Atomics.load(probe, 0) !== 0 || Atomics.load(probe, 1) !== 0;
}

let shared: ThreadPool | undefined;

/** One for each thread, so that its devices share a spare thread. */
export function threadPool(): ThreadPool {
  shared ??= new ThreadPool();
  return shared;
}

/** True if the pool has been full for a while. A thread that loads its program from a file would not start. */
export function isThreadPoolFull(): boolean {
  return threadPool().isFull;
}
