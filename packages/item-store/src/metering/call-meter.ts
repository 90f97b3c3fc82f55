/* Measures the calls of one member. It reads no clock until it is started, so a volume that nobody looks at pays nothing. */
import { type Clock, defer } from "@holdfast/environment/internal";
import { BUCKET_BOUNDS_MS, byCallKind, type CallKind, EMPTY_TALLY, type Tally } from "./tally.ts";

/** A call that has just ended. */
export interface EndedCall {
  readonly kind: CallKind;
  readonly durationMs: number;
  readonly failure: { readonly error: unknown } | undefined;
}

type Attempt<T> = readonly T[] | undefined | Promise<readonly T[] | undefined>;

/** Counts and times calls. */
export class CallMeter {
  /** The number of reads served from memory. The store increments it. */
  cachedReadsCount = 0;
  readonly #clock: Clock;
  readonly #calls = byCallKind((kind) => ({ ...EMPTY_TALLY[kind], buckets: [...EMPTY_TALLY[kind].buckets] }));
  #isStarted = false;
  #countsCommits = true;
  #observer: ((call: EndedCall) => void) | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Times the calls that begin from now on. */
  start(): void {
    this.#isStarted = true;
  }

  /** Starts timing, and reports each timed call to `observer` in the asynchronous context of its caller. The observer must not throw. */
  observe(observer: (call: EndedCall) => void): void {
    this.#observer = observer;
    this.start();
  }

  /** The time at which a call begins; undefined if it is not timed. */
  begin(): number | undefined {
    return this.#isStarted ? this.#clock.now() : undefined;
  }

  /** Like {@link begin}, for a write or a transaction of the store. */
  beginCommit(): number | undefined {
    return this.#isStarted && this.#countsCommits ? this.#clock.now() : undefined;
  }

  /**
   * Stops timing commits here, and removes the observer. A layer that batches calls into commits uses this, and reports
   * its calls itself.
   */
  delegate(): void {
    this.#countsCommits = false;
    this.#observer = undefined;
  }

  /** Records when `call` settles. Returns the same promise, so the order of events does not change; the caller must await it. */
  time<T>(kind: CallKind, beganMs: number | undefined, call: Promise<T>): Promise<T> {
    if (beganMs !== undefined)
      call.then(
        () => this.#end(kind, beganMs, undefined),
        (error: unknown) => this.#end(kind, beganMs, { error }),
      );
    return call;
  }

  /** Times a scan from its first step to its last one. */
  timeScan<T>(pages: AsyncGenerator<T>): AsyncGenerator<T> {
    return this.#isStarted ? this.#timedScan(pages) : pages;
  }

  /** Like {@link time}, for an attempt that may complete synchronously. An attempt that yields undefined is not counted. */
  timeAttempt<T>(kind: CallKind, beganMs: number, attempt: Attempt<T>): Attempt<T> {
    const ended = (result: readonly T[] | undefined): void => result && this.#end(kind, beganMs, undefined);
    if (attempt === undefined || "length" in attempt) ended(attempt);
    else attempt.then(ended, (error: unknown) => this.#end(kind, beganMs, { error }));
    return attempt;
  }

  /** A copy of the counts so far. */
  read(): Tally {
    return {
      cachedReadsCount: this.cachedReadsCount,
      ...byCallKind((kind) => ({ ...this.#calls[kind], buckets: [...this.#calls[kind].buckets] })),
    };
  }

  async *#timedScan<T>(pages: AsyncGenerator<T>): AsyncGenerator<T> {
    const beganMs = this.#clock.now();
    let failure: EndedCall["failure"];
    using _ = defer(() => this.#end("scan", beganMs, failure));
    try {
      yield* pages;
    } catch (error) {
      failure = { error };
      throw error;
    }
  }

  #end(kind: CallKind, beganMs: number, failure: EndedCall["failure"]): void {
    const durationMs = this.#clock.now() - beganMs;
    const calls = this.#calls[kind];
    let bucket = 0;
    while (durationMs > (BUCKET_BOUNDS_MS[bucket] ?? Infinity)) bucket += 1;
    calls.buckets[bucket] = (calls.buckets[bucket] ?? 0) + 1;
    calls.totalMs += durationMs;
    if (failure !== undefined) calls.failuresCount += 1;
    this.#observer?.({ kind, durationMs, failure });
  }
}
