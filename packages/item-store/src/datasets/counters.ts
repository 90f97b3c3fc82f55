/*
 * Counters: items that hold a whole number as decimal text.
 *
 * A store has one write per counter under way, and the increments that arrive meanwhile share the next one. In a served range the server
 * adds them up (D26). Elsewhere that write is a transaction.
 */
import {
  type Check,
  Gatherer,
  integerIn,
  invariant,
  unlessAborted,
  utf8,
} from "@holdfast/environment/internal";
import type { Key } from "@holdfast/wire-format";
import { type Binding, findBinding } from "./binding.ts";
import type { Dataset, DatasetStore } from "./dataset.ts";
import { writeOptionsOf } from "../lifetimes/lifetime-arguments.ts";
import { storedValueOf } from "../lifetimes/stored-value.ts";
import type { LifetimeOptions } from "../types/lifetimes.ts";
import { keyName } from "../keys/key-names.ts";
import { type Step, type Outcomes, apply, cancelled } from "../transactions/counter-steps.ts";

/** The increments of one shipped write. */
const SHIPPED_STEPS_MAX = 1024;

/** The counters with a write under way. */
const BUSY = new WeakMap<DatasetStore, Map<string, Gatherer<Step>>>();

/** Checks what an increment adds. */
export const checkStep: Check = integerIn(Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);

/** Adds to a counter, and resolves with its new number. */
export function increment(binding: Binding, key: Key, step: Step): Promise<number> {
  const busy = BUSY.get(binding.store) ?? new Map<string, Gatherer<Step>>();
  BUSY.set(binding.store, busy);
  const name = keyName(key);
  const gatherer =
    busy.get(name) ??
    new Gatherer<Step>(
      { commit: (steps) => commit(binding, key, steps), maySplit: () => false, bytesMax: Infinity },
      () => busy.delete(name),
    );
  busy.set(name, gatherer);
  const sum = new Promise<number>((resolve, reject) => {
    const settle = (outcome: unknown): void =>
      typeof outcome === "number" ? resolve(outcome) : reject(outcome);
    gatherer.add({ step, sizeBytes: 0, signal: step.signal, resolve: settle, reject });
  });
  return unlessAborted(sum, step.signal, () => cancelled(step, binding.store.obstacle?.()));
}

/** Makes the first of these increments in one write, for a caller that gathers them itself. Resolves with their numbers or refusals. */
export async function incrementTogether(
  dataset: Dataset,
  key: string,
  increments: readonly { readonly by: number; readonly options: LifetimeOptions }[],
  signal: AbortSignal | undefined,
): Promise<Outcomes> {
  const binding = findBinding(dataset);
  invariant(binding !== undefined, "each dataset has a binding");
  const steps = increments.map(({ by, options }) => ({
    by,
    lifetime: binding.lifetimes.begin(writeOptionsOf(options)),
    signal: undefined,
  }));
  return await commit(binding, binding.keys.key(key), steps, signal);
}

/** Resolves with the outcomes of the first steps. The others are left for the next write. */
function commit(binding: Binding, key: Key, steps: readonly Step[], signal?: AbortSignal): Promise<Outcomes> {
  const { store, life, durability } = binding;
  const transact = (): Promise<Outcomes> =>
    store.transaction(async (transaction) => {
      const { outcomes, value } = apply(key, await transaction.getLiving(key), steps);
      if (value !== undefined) transaction.put(key, value, durability);
      return outcomes;
    }, signal);
  const run = (): Promise<Outcomes> => {
    const isShipped = store.isServed?.(key) === true && !steps.some((step) => step.signal?.aborted);
    return isShipped
      ? ship(binding, key, steps, signal).then((outcomes) => outcomes ?? transact())
      : transact();
  };
  return life?.during(run, signal) ?? run();
}

/** Undefined if the server has written nothing. */
async function ship(
  { store, durability }: Binding,
  key: Key,
  all: readonly Step[],
  signal: AbortSignal | undefined,
): Promise<Outcomes | undefined> {
  const steps = all.slice(0, SHIPPED_STEPS_MAX).map((step) => ({ ...step, signal: undefined }));
  const bys = utf8.encode(steps.map(({ by }) => by).join());
  const before = await store.shipIncrement?.(
    { key, value: storedValueOf(bys, steps[0]?.lifetime), isRelaxed: durability === "relaxed" || undefined },
    signal,
  );
  return before && apply(key, before.value, steps).outcomes;
}
