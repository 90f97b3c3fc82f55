/*
 * Keeps the order of the calls of a volume or client while the first write of a view waits for the record of its encoding.
 *
 * Their handles have their order from passing each call on at once. So the calls after such a write wait too, and are passed on in their
 * order. Until then they keep copies of their arguments.
 */
import {
  cancellable,
  checkLive,
  checkSignal,
  copyBytes,
  isBytes,
  Mutex,
} from "@holdfast/environment/internal";
import type { ViewEncoding } from "./view-encodings.ts";

const CHANGE_FIELDS = ["dataset", "key", "value", "expiresMs", "expiresAtMs", "ephemeral"];

/** The calls of one volume or client that wait. */
export class HeldCalls {
  readonly #mutex: Mutex = new Mutex();
  #count = 0;
  #isPassing = false;
  /** The encodings of the write that is being called, if they are guessing. */
  #guessing: readonly ViewEncoding[] | undefined;

  /** True if a call may be passed on at once. */
  get isFree(): boolean {
    if (this.#guessing?.some((encoding) => encoding.isUnconfirmed) === true) return false;
    return this.#count === 0 || this.#isPassing;
  }

  /** Resolves when the calls that wait now have been passed on. Undefined if there are none. */
  get passed(): Promise<void> | undefined {
    return this.#count === 0 ? undefined : this.#mutex.run(async () => {});
  }

  /** Runs a write. The calls that it makes before it returns wait for the records of these encodings, and fail if one differs. */
  guessing<R>(encodings: readonly ViewEncoding[], write: () => R): R {
    const outer = this.#guessing;
    this.#guessing = encodings;
    try {
      return write();
    } finally {
      this.#guessing = outer;
    }
  }

  /** Lets the calls that `work` makes before it returns overtake those that wait. */
  pass<R>(work: () => R): R {
    const outer = this.#isPassing;
    this.#isPassing = true;
    try {
      return work();
    } finally {
      this.#isPassing = outer;
    }
  }

  /** Makes a call in its turn. Its options, if it has any, are its last argument. */
  async hold<Given extends readonly unknown[], R>(
    call: (...given: Given) => R,
    given: Given,
  ): Promise<Awaited<R>> {
    // The cast is safe: a copy has the type of its original.
    const own = given.map(ownArgument) as readonly unknown[] as Given;
    const encodings = this.#guessing ?? [];
    const signal: AbortSignal | undefined = Object(given.at(-1)).signal;
    if (signal !== undefined) checkSignal("options.signal", signal);
    this.#count += 1;
    const begun = this.#mutex.run(async () => {
      try {
        for (const encoding of encodings) await encoding.beforeCommit(signal);
        checkLive(signal, "the call");
        const result = this.pass(() => call(...own));
        // A caller that cancels just now does not look at the result.
        void Promise.allSettled([result]);
        return { result };
      } finally {
        this.#count -= 1;
      }
    });
    return await (
      await cancellable(begun, signal, "the call")
    ).result;
  }
}

/** A copy of bytes, of a list of keys or changes, or of options. */
function ownArgument(given: unknown): unknown {
  if (Array.isArray(given)) return Array.from(given, ownElement);
  if (typeof given !== "object" || given === null || isBytes(given)) return ownField(given);
  const isLiteral = Object.getPrototypeOf(Object.getPrototypeOf(given) ?? Object.prototype) === null;
  return isLiteral ? ownFields(given, []) : given;
}

function ownElement(given: unknown): unknown {
  if (typeof given !== "object" || given === null || isBytes(given)) return ownField(given);
  // The fields of a change may be getters of a class.
  return ownFields(given, CHANGE_FIELDS);
}

function ownFields(given: object, inherited: readonly string[]): object {
  const names = [...Object.keys(given), ...inherited.filter((name) => name in given)];
  return Object.fromEntries(names.map((name) => [name, ownField(Reflect.get(given, name))]));
}

function ownField(given: unknown): unknown {
  return isBytes(given) ? copyBytes(given) : given;
}
