/*
 * Keeps the order of the calls of a volume or client while the first write of a view waits for the record of its encoding.
 *
 * Their handles have their order from passing each call on at once. So the calls after such a write wait too, and are passed on in their
 * order. Until then they keep copies of their arguments.
 */
import {
  cancellable,
  checkLive,
  copyBytes,
  isBytes,
  type MaybePromise,
  Mutex,
} from "@holdfast/environment/internal";
import type { ViewEncoding } from "./view-encodings.ts";

/** The calls of one volume or client that wait. */
export class HeldCalls {
  readonly #mutex: Mutex = new Mutex();
  #count = 0;

  /** True if no call waits. */
  get isFree(): boolean {
    return this.#count === 0;
  }

  /** Resolves when the calls that wait now have been passed on. Undefined if there are none. */
  get passed(): Promise<void> | undefined {
    return this.isFree ? undefined : this.#mutex.run(async () => {});
  }

  /** Makes a call in its turn, after the records of `encodings`. It fails if one of them differs. */
  async hold<Given extends unknown[], R>(
    call: (...given: Given) => MaybePromise<R>,
    given: Given,
    encodings: readonly ViewEncoding[],
    signal: AbortSignal | undefined,
  ): Promise<R> {
    // The cast is safe: a copy has the type of its original.
    const own = given.map(ownArgument) as Given;
    this.#count += 1;
    const begun = this.#mutex.run(async () => {
      try {
        for (const encoding of encodings) await encoding.beforeCommit(signal);
        checkLive(signal, "the call");
        const result = call(...own);
        // A caller that cancels just now does not look at the result.
        void Promise.allSettled([result]);
        return { result };
      } finally {
        this.#count -= 1;
      }
    });
    const { result } = await cancellable(begun, signal, "the call");
    return await result;
  }
}

/** A copy of bytes, of a range or a change, or of a list of keys or changes. */
function ownArgument(given: unknown): unknown {
  if (Array.isArray(given)) return Array.from(given, ownArgument);
  if (typeof given !== "object" || given === null || isBytes(given)) return ownField(given);
  return Object.fromEntries(Object.entries(given).map(([name, field]) => [name, ownField(field)]));
}

function ownField(given: unknown): unknown {
  return isBytes(given) ? copyBytes(given) : given;
}
