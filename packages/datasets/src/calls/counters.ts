/*
 * Counters: items that hold a whole number as decimal text.
 *
 * A store has one write per counter in flight, and the increments that arrive meanwhile share the next one. In a served range the server
 * adds them up (D26). Elsewhere that write is a transaction.
 */
import { type Check, Gatherer, integerIn, unlessAborted } from "@holdfast/environment/internal";
import type { Key } from "@holdfast/wire-format";
import {
  apply,
  cancelled,
  type Counted,
  type DatasetPort,
  digitsOf,
  type Increment,
  isMinusZero,
  keyName,
  type LifetimeOptions,
  type LiveItemStore,
  storedValueOf,
} from "@holdfast/item-store/internal";

/** The maximum number of increments in one write that is sent to the server. */
const SHIPPED_STEPS_MAX = 1024;

/** For each store, the queues of the counters that have a write in flight. */
const BUSY = new WeakMap<DatasetPort["store"], Map<string, Gatherer<Increment>>>();

/** Validates the amount of an increment. */
export const checkStep: Check = integerIn(Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);

/** Adds to a counter, and resolves with its new number. */
export function increment(port: DatasetPort, key: Key, step: Increment): Promise<number> {
  const busy = BUSY.getOrInsertComputed(port.store, () => new Map<string, Gatherer<Increment>>());
  const name = keyName(key);
  const gatherer =
    busy.get(name) ??
    new Gatherer<Increment>(
      {
        commit: async (steps) => (await commit(port, key, { steps })).outcomes,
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
  return unlessAborted(sum, step.signal, () => cancelled(step, port.live?.obstacle()));
}

/**
 * Commits a prefix of these increments in one write. The caller batches and orders its calls itself, so the write may use the fast path
 * (lane).
 */
export function incrementTogether(
  port: DatasetPort,
  key: string,
  increments: readonly { readonly by: number; readonly options: LifetimeOptions }[],
  signal: AbortSignal | undefined,
): Promise<Counted> {
  const steps = increments.map(({ by, options }) => ({
    by,
    lifetime: port.lifetimes.begin(options),
    signal: undefined,
  }));
  return commit(port, port.keys.key(key), { steps, signal, mayTakeLane: signal === undefined });
}

interface Counting {
  readonly steps: readonly Increment[];
  readonly signal?: AbortSignal | undefined;
  readonly mayTakeLane?: boolean;
}

/**
 * Commits a leading part of the queued increments of a counter, and resolves with their outcomes. The others are left
 * for the next write.
 */
function commit(port: DatasetPort, key: Key, counting: Counting): Promise<Counted> {
  const { store, live, life, durability } = port;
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
  { live, durability }: { readonly live: LiveItemStore; readonly durability: DatasetPort["durability"] },
  key: Key,
  { steps: all, signal, mayTakeLane }: Counting,
): Promise<Counted | undefined> {
  const steps: Increment[] = [];
  const bys: number[] = [];
  for (const { by, lifetime, signal: own } of all.slice(0, SHIPPED_STEPS_MAX)) {
    if (own?.aborted === true) return undefined;
    steps.push({ by, lifetime, signal: undefined });
    bys.push(by);
  }
  const value = storedValueOf(digitsOf(bys.join()), steps[0]?.lifetime);
  const write = { key, value, isRelaxed: durability === "relaxed" || undefined };
  const countedFrom = (before: Uint8Array | undefined): Counted | undefined =>
    isMinusZero(before) ? undefined : apply(key, before, steps);
  const offered =
    mayTakeLane === true && live.hasLane ? live.tryLane({ writes: [write], isIncrement: true }) : undefined;
  const verdict = offered && (await offered);
  if (verdict !== undefined) return countedFrom(verdict.length > 0 ? verdict : undefined);
  const before = live.isServed(key) ? await live.shipIncrement(write, signal) : undefined;
  return before && countedFrom(before.value);
}
