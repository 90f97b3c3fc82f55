/*
 * Counters: items that hold a whole number as decimal text.
 *
 * A store has one write per counter in flight, and the increments that arrive meanwhile share the next one. In a served range the server
 * adds them up (D26). Elsewhere that write is a transaction.
 */
import { type Check, Gatherer, integerIn, invariant, unlessAborted } from "@holdfast/environment/internal";
import type { Key } from "@holdfast/wire-format";
import { type Binding, BINDINGS } from "../handles/binding.ts";
import { hasValidEnd, writeOptionsOf } from "../lifetimes/lifetime-arguments.ts";
import { storedValueOf } from "../lifetimes/stored-value.ts";
import type { LifetimeOptions } from "../types/lifetimes.ts";
import { keyName } from "../keys/key-names.ts";
import { type Step, type Counted, digitsOf, apply, cancelled } from "../transactions/counter-steps.ts";
import type { LiveStore } from "../handles/stores.ts";
import type { AnyDataset } from "./any-dataset.ts";

/** The maximum number of increments in one write that is sent to the server. */
const SHIPPED_STEPS_MAX = 1024;

/** For each store, the queues of the counters that have a write in flight. */
const BUSY = new WeakMap<Binding["store"], Map<string, Gatherer<Step>>>();

/** Validates the amount of an increment. */
export const checkStep: Check = integerIn(Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);

/** Adds to a counter, and resolves with its new number. */
export function increment(binding: Binding, key: Key, step: Step): Promise<number> {
  const busy = BUSY.get(binding.store) ?? new Map<string, Gatherer<Step>>();
  BUSY.set(binding.store, busy);
  const name = keyName(key);
  const gatherer =
    busy.get(name) ??
    new Gatherer<Step>(
      {
        commit: async (steps) => (await commit(binding, key, { steps })).outcomes,
        maySplit: () => false,
        bytesMax: Infinity,
      },
      () => busy.delete(name),
    );
  busy.set(name, gatherer);
  const sum = new Promise<number>((resolve, reject) => {
    const settle = (outcome: unknown): void =>
      typeof outcome === "number" ? resolve(outcome) : reject(outcome);
    gatherer.add({ step, sizeBytes: 0, signal: step.signal, resolve: settle, reject });
  });
  return unlessAborted(sum, step.signal, () => cancelled(step, binding.live?.obstacle()));
}

/**
 * Commits a prefix of these increments in one write. The caller batches and orders its calls itself, so the write may use the fast path
 * (lane).
 */
export function incrementTogether(
  dataset: AnyDataset,
  key: string,
  increments: readonly { readonly by: number; readonly options: LifetimeOptions }[],
  signal: AbortSignal | undefined,
): Promise<Counted> {
  const binding = BINDINGS.get(dataset);
  invariant(binding !== undefined, "each dataset has a binding");
  const steps: Step[] = [];
  for (const { by, options } of increments) {
    const lifetime = binding.lifetimes.begin(hasValidEnd(options) ? options : writeOptionsOf(options));
    steps.push({ by, lifetime, signal: undefined });
  }
  return commit(binding, binding.keys.key(key), { steps, signal, mayTakeLane: signal === undefined });
}

interface Counting {
  readonly steps: readonly Step[];
  readonly signal?: AbortSignal | undefined;
  readonly mayTakeLane?: boolean;
}

/** Resolves with the outcomes of the first steps. The others are left for the next write. */
function commit(binding: Binding, key: Key, counting: Counting): Promise<Counted> {
  const { store, live, life, durability } = binding;
  const { steps, signal } = counting;
  const transact = (): Promise<Counted> =>
    store.transaction(async (transaction) => {
      const counted = apply(key, await transaction.getLiving(key), steps);
      if (counted.value !== undefined) transaction.put(key, counted.value, durability);
      return counted;
    }, signal);
  const run = (): Promise<Counted> =>
    live !== undefined && ((counting.mayTakeLane === true && live.hasLane) || live.isServed(key))
      ? ship({ live, durability }, key, counting).then((counted) => counted ?? transact())
      : transact();
  return life?.during(run, signal) ?? run();
}

/** Sends increments to the server. Resolves with undefined if the server has written nothing. */
async function ship(
  { live, durability }: { readonly live: LiveStore; readonly durability: Binding["durability"] },
  key: Key,
  { steps: all, signal, mayTakeLane }: Counting,
): Promise<Counted | undefined> {
  const steps: Step[] = [];
  const bys: number[] = [];
  for (const { by, lifetime, signal: own } of all.slice(0, SHIPPED_STEPS_MAX)) {
    if (own?.aborted === true) return undefined;
    steps.push({ by, lifetime, signal: undefined });
    bys.push(by);
  }
  const value = storedValueOf(digitsOf(bys.join()), steps[0]?.lifetime);
  const write = { key, value, isRelaxed: durability === "relaxed" || undefined };
  const offered =
    mayTakeLane === true && live.hasLane ? live.tryLane({ writes: [write], isIncrement: true }) : undefined;
  const verdict = offered && (await offered);
  if (verdict !== undefined) return apply(key, verdict.length > 0 ? verdict : undefined, steps);
  const before = live.isServed(key) ? await live.shipIncrement(write, signal) : undefined;
  return before && apply(key, before.value, steps);
}
