/*
 * The one limit on the calls that a thread has begun and not ended. It keeps them within the JavaScript heap, because an exhausted heap ends
 * the process. Nothing here looks at the heap, so a program knows the limit beforehand.
 *
 * Each call has a weight. A new call of the program is refused if the pending calls have reached the limit, or if it alone exceeds it.
 * The steps of accepted calls add their weights too, but are not refused for the sake of others.
 */
import { KIB } from "@holdfast/environment/internal";
import { CommitQueueFullError, TransactionTooLargeError } from "../errors/store-errors.ts";

/** The heap that a weight of 1 stands for. */
export const WEIGHT_BYTES: number = 2 * KIB;

/** The weights that docs/internals/rare-cases/operating.md states. */
export const WEIGHTS: Readonly<Record<"change" | "key" | "character" | "light" | "usual" | "heavy", number>> =
  {
    /** A put or a deletion that shares its commit, or a further change of a batch. */
    change: 1,
    /** A further key of a read, or a key that a transaction has read or written. */
    key: 0.5,
    /** A character of a value that waits as text. It takes up to two bytes. */
    character: 1 / KIB,
    /** A call that only waits in a line: a read of keys, a new job, or the part of an adapter in its call. */
    light: 2,
    usual: 4,
    /** A call that runs at once, because it may wait for the program: for its function or its stream. */
    heavy: 12,
  };

/** Adds the name of a call to its error. */
type Annotate = (call: string, error: unknown) => unknown;

interface Refusal {
  readonly error: unknown;
  readonly rejected: Promise<never>;
}

/** The pending calls of one thread. */
export class PendingCalls {
  /** The host sets it once. */
  limit: number = Infinity;
  /** The sum of the weights. Calls change it directly, which keeps functions off their path. */
  weight = 0;
  /** The calls of one name that one loop makes share an error, since an error takes more heap than a pending write. */
  readonly #refusals: Map<string, Refusal> = new Map();

  /** The error for a new call of the program, unless it is accepted. @param weight - Needed only for a call that may exceed the limit alone. */
  errorOf(call: string, annotate?: Annotate, weight = 0): unknown {
    return this.#refusalOf(call, annotate, weight)?.error;
  }

  /** The outcome of a new call of the program, unless it is accepted. */
  refusal(call: string, annotate?: Annotate): Promise<never> | undefined {
    // Each call gets its own promise, so that an unhandled refusal is reported as one. It rejects only in a microtask,
    // when it usually has a handler, so that Node.js need not track it.
    return this.#refusalOf(call, annotate, 0)?.rejected.then();
  }

  /** Counts a call that has begun, until it ends. */
  during<R>(weight: number, outcome: Promise<R>): Promise<R> {
    this.weight += weight;
    return outcome.then(
      (result) => ((this.weight -= weight), result),
      (error: unknown) => {
        this.weight -= weight;
        throw error;
      },
    );
  }

  /** The error for a batch or a transaction that alone exceeds the limit. */
  tooLarge(weight: number): TransactionTooLargeError | undefined {
    return weight > this.limit ? new TransactionTooLargeError(...bytesOf(weight), this.limit) : undefined;
  }

  #refusalOf(call: string, annotate: Annotate | undefined, weight: number): Refusal | undefined {
    if (this.weight < this.limit && weight <= this.limit) return undefined;
    if (this.#refusals.size === 0) void Promise.resolve().then(() => this.#refusals.clear());
    return this.#refusals.getOrInsertComputed(call, () => {
      const full = new CommitQueueFullError(...bytesOf(this.weight + weight), this.limit);
      const error = annotate?.(call, full) ?? full;
      const rejected = Promise.reject(error);
      void Promise.allSettled([rejected]);
      return { error, rejected };
    });
  }
}

/** The pending calls of this thread, through all interfaces. */
export const pendingCalls: PendingCalls = new PendingCalls();

/** What one attempt of a transaction adds to the pending calls. */
export class AttemptWeight {
  /** True for a transaction of the program, which is refused like its new calls, unless it has only a few keys. */
  isOfProgram = false;
  #weight = 0;
  #refusal: unknown;
  #isEnded = false;

  /** @throws as {@link check} does. */
  add(weight: number): void {
    if (this.#isEnded) return;
    const calls = pendingCalls;
    const own = this.#weight + weight;
    const isCrowded = this.isOfProgram && own > WEIGHTS.usual && calls.weight - this.#weight >= calls.limit;
    this.#refusal ??= calls.tooLarge(own) ?? (isCrowded ? calls.errorOf("transaction") : undefined);
    // The other transactions get the room at once, although this one ends later.
    if (this.#refusal !== undefined) this.remove(this.#weight);
    this.check();
    this.#weight = own;
    calls.weight += weight;
  }

  remove(weight: number): void {
    const counted = Math.min(weight, this.#weight);
    this.#weight -= counted;
    pendingCalls.weight -= counted;
  }

  /** @throws the error of a call that was refused. The others must not commit without it. */
  check(): void {
    if (this.#refusal !== undefined) throw this.#refusal;
  }

  /** Idempotent. The calls of a body that goes on afterwards do not count. */
  end(): void {
    this.remove(this.#weight);
    this.#isEnded = true;
  }
}

function bytesOf(weight: number): readonly [bytes: number, maxBytes: number] {
  return [weight * WEIGHT_BYTES, pendingCalls.limit * WEIGHT_BYTES];
}
