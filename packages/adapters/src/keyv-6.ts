/*
 * Makes Keyv 6 keep the order of calls, as `createKeyv` guarantees with Keyv 5.
 *
 * Version 6 awaits hooks and its serializer before a call reaches the store, for a different number of microtasks in each call. So a call
 * waits here for the earlier calls on its keys, unless all of them only read.
 */
import type { Keyv } from "keyv";
import { checksOf, type Method, READS, WRITES } from "./keyv-calls.ts";

interface Call {
  /** Undefined for a call on all keys. */
  readonly keys: readonly unknown[] | undefined;
  readonly isWrite: boolean;
  readonly ended: Promise<unknown>;
}

/**
 * Wraps a Keyv in a proxy that orders its calls. Calls between Keyv's own methods bypass the proxy, so they cannot
 * deadlock on their caller.
 */
export function likeKeyv5(keyv: Keyv): Keyv {
  const [order, checked] = [new KeyvCallOrder(), checksOf(keyv)];
  const call = (name: string, words: unknown[]): Promise<unknown> =>
    // The names are those of asynchronous methods.
    (Reflect.get(keyv, name) as Method).apply(keyv, words);
  const run = (name: string, words: unknown[]): Promise<unknown> => {
    const [first, second] = words;
    // cache-manager requests raw entries with the option `raw` of Keyv 5. Without this translation, its `wrap` would
    // cache nothing.
    const wantsRaw = name === "get" && Reflect.get(Object(second), "raw") === true;
    return wantsRaw ? call(Array.isArray(first) ? "getManyRaw" : "getRaw", [first]) : call(name, words);
  };
  return new Proxy(keyv, {
    get(target, name): unknown {
      if (name === "iterator") return () => entriesOf(keyv, order);
      if (name === "disconnect") return () => order.run(undefined, true, () => keyv.disconnect());
      if (typeof name !== "string" || !(READS.has(name) || WRITES.has(name)))
        return Reflect.get(target, name);
      return checked(name, (...words) =>
        order.run(keysOf(words[0]), WRITES.has(name), async () => await run(name, words)),
      );
    },
  });
}

/** The first step of an iterator takes its snapshot, so that step is a read of all keys. */
async function* entriesOf(keyv: object, order: KeyvCallOrder): AsyncGenerator<unknown, void> {
  // Each Keyv of this version has the method.
  const entries = (keyv as { iterator(): AsyncGenerator<unknown, void> }).iterator();
  try {
    const first = await order.run(undefined, false, () => entries.next());
    if (first.done === true) return;
    yield first.value;
    yield* entries;
  } finally {
    await entries.return();
  }
}

function keysOf(first: unknown): Call["keys"] {
  if (first === undefined) return undefined;
  return [first]
    .flat()
    .map((entry: unknown) => (typeof entry === "object" ? Reflect.get(Object(entry), "key") : entry));
}

class KeyvCallOrder {
  /** The pending calls by key. Calls on all keys are listed under `undefined`. */
  readonly #calls: Map<unknown, Set<Call>> = new Map();

  run<R>(keys: Call["keys"], isWrite: boolean, work: () => Promise<R>): Promise<R> {
    const sets =
      keys === undefined
        ? [...this.#calls.values()]
        : [undefined, ...keys].map((key) => this.#calls.get(key));
    // A write is the first call of its set, so a read need not look at the others.
    const earlier = sets
      .flatMap(
        (calls) =>
          calls
            ?.values()
            .take(isWrite ? Infinity : 1)
            .toArray() ?? [],
      )
      .filter((other) => isWrite || other.isWrite);
    const result = earlier.length === 0 ? work() : Promise.all(earlier.map(({ ended }) => ended)).then(work);
    const places = keys ?? [undefined];
    const call: Call = {
      keys,
      isWrite,
      ended: Promise.allSettled([result]).then(() => this.#forget(call, places)),
    };
    // A write replaces the earlier calls on its key: it waits for them, so later calls need only wait for the write.
    for (const key of places)
      this.#calls.set(key, ((isWrite ? undefined : this.#calls.get(key)) ?? new Set<Call>()).add(call));
    return result;
  }

  #forget(call: Call, places: readonly unknown[]): void {
    for (const key of places) {
      const calls = this.#calls.get(key);
      if (calls?.delete(call) === true && calls.size === 0) this.#calls.delete(key);
    }
  }
}
