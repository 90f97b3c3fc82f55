/*
 * Counters: items that hold a whole number as decimal text.
 *
 * A store has one write per counter under way, and the increments that arrive meanwhile share the next one. In a served range the server
 * adds them up (D26). Elsewhere that write is a transaction.
 */
import {
  CancelledError,
  type Check,
  Gatherer,
  HoldfastError,
  integerIn,
  invariant,
  unlessAborted,
  utf8,
} from "@holdfast/environment/internal";
import { hasLifetime, type Lifetime, readLifetime } from "@holdfast/segment/internal";
import type { Key } from "@holdfast/wire-format";
import { type Binding, findBinding } from "../datasets/binding.ts";
import type { Dataset, DatasetStore } from "../datasets/dataset.ts";
import { writeOptionsOf } from "../lifetimes/lifetime-arguments.ts";
import { storedValueOf, userValueOf } from "../lifetimes/stored-value.ts";
import type { LifetimeOptions } from "../lifetimes/types.ts";
import { userKeyBytes } from "../user-key.ts";
import { keyName } from "../watches.ts";
import { shownKey } from "./shown-key.ts";

/** An increment met a value that is no counter, or would leave the safe integers. It changed nothing. */
export class CounterError extends HoldfastError<
  "ERR_HOLDFAST_NOT_A_COUNTER" | "ERR_HOLDFAST_COUNTER_OVERFLOW",
  { readonly key: string }
> {
  static override readonly name: string = "CounterError";

  constructor(code: CounterError["code"], key: string) {
    const message =
      code === "ERR_HOLDFAST_NOT_A_COUNTER"
        ? `the value of ${key} is not a whole number in decimal digits within`
        : `the counter ${key} would leave the range of`;
    super(code, "conflict", `${message} ±${Number.MAX_SAFE_INTEGER}`, { key });
  }
}

/** One increment. */
export interface Step {
  readonly by: number;
  /** For a counter that this step creates. */
  readonly lifetime: Lifetime | undefined;
  readonly signal: AbortSignal | undefined;
}

type Outcomes = readonly (number | Error)[];

/** Above the longest safe integer with a sign and a line end. */
const TEXT_BYTES_MAX = 32;

/** The increments of one shipped write. */
const SHIPPED_STEPS_MAX = 1024;

/** The counters with a write under way. */
const BUSY = new WeakMap<DatasetStore, Map<string, Gatherer<Step>>>();

/** Checks what an increment adds. */
export const checkStep: Check = integerIn(Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);

/** The number in the stored value of a living item. @throws {@link CounterError} `ERR_HOLDFAST_NOT_A_COUNTER`. */
export function countOf(key: Key, stored: Uint8Array | undefined): number | undefined {
  const count = numberOf(stored && userValueOf(stored));
  if (count === undefined || Number.isSafeInteger(count)) return count;
  throw new CounterError("ERR_HOLDFAST_NOT_A_COUNTER", shownKey(userKeyBytes(key)));
}

/** The number after an increment, or the error that refuses it. */
export function sumOf(key: Key, count: number | undefined, by: number): number | CounterError {
  const sum = (count ?? 0) + by;
  if (Number.isSafeInteger(sum)) return sum;
  return new CounterError("ERR_HOLDFAST_COUNTER_OVERFLOW", shownKey(userKeyBytes(key)));
}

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

/**
 * The value that a shipped increment leaves; undefined if it changes nothing, or the item is no counter.
 *
 * @param stored - The living item.
 * @param packed - The numbers to add as text with commas, under the lifetime for a new counter.
 */
export function incremented(
  key: Key,
  stored: Uint8Array | undefined,
  packed: Uint8Array,
): Uint8Array | undefined {
  if (stored !== undefined && !Number.isSafeInteger(numberOf(userValueOf(stored)))) return undefined;
  const lifetime = hasLifetime(packed) ? readLifetime(packed) : undefined;
  const bys = String.fromCharCode(...userValueOf(packed))
    .split(",")
    .map(Number);
  return apply(
    key,
    stored,
    bys.map((by) => ({ by, lifetime, signal: undefined })),
  ).value;
}

/** Resolves with the outcomes of the first steps. The others are left for the next write. */
function commit(
  { store, life }: Binding,
  key: Key,
  steps: readonly Step[],
  signal?: AbortSignal,
): Promise<Outcomes> {
  const transact = (): Promise<Outcomes> =>
    store.transaction(async (transaction) => {
      const { outcomes, value } = apply(key, await transaction.getLiving(key), steps);
      if (value !== undefined) transaction.put(key, value);
      return outcomes;
    }, signal);
  const run = (): Promise<Outcomes> => {
    const isShipped = store.isServed?.(key) === true && !steps.some((step) => step.signal?.aborted);
    return isShipped
      ? ship(store, key, steps, signal).then((outcomes) => outcomes ?? transact())
      : transact();
  };
  return life?.during(run, signal) ?? run();
}

/** Undefined if the server has written nothing. */
async function ship(
  store: DatasetStore,
  key: Key,
  all: readonly Step[],
  signal: AbortSignal | undefined,
): Promise<Outcomes | undefined> {
  const steps = all.slice(0, SHIPPED_STEPS_MAX).map((step) => ({ ...step, signal: undefined }));
  const bys = utf8.encode(steps.map(({ by }) => by).join());
  const before = await store.shipIncrement?.({ key, value: storedValueOf(bys, steps[0]?.lifetime) }, signal);
  return before && apply(key, before.value, steps).outcomes;
}

/** The outcomes of the first steps, and the value to store if they change the counter. */
function apply(
  key: Key,
  stored: Uint8Array | undefined,
  steps: readonly Step[],
): { readonly outcomes: Outcomes; readonly value: Uint8Array | undefined } {
  const before = countOf(key, stored);
  let [count, lifetime] = [before, hasLifetime(stored) ? readLifetime(stored) : undefined];
  const outcomes: (number | Error)[] = [];
  for (const step of steps) {
    const outcome = step.signal?.aborted === true ? cancelled(step) : sumOf(key, count, step.by);
    outcomes.push(outcome);
    if (typeof outcome !== "number") continue;
    const isNew = count === undefined;
    if (isNew) ({ lifetime } = step);
    count = outcome;
    // That lifetime may be over already, and later steps would end with it. The next write judges it.
    if (isNew && lifetime !== undefined) break;
  }
  const value = count === before ? undefined : storedValueOf(utf8.encode(String(count)), lifetime);
  return { outcomes, value };
}

/** NaN if the value is no number. A line end is allowed, as `echo` leaves one. */
function numberOf(value: Uint8Array | undefined): number | undefined {
  if (value === undefined) return undefined;
  const text = value.length > TEXT_BYTES_MAX ? "" : String.fromCharCode(...value);
  return /^[+-]?\d+(\r?\n)?$/.test(text) ? Number(text) : Number.NaN;
}

function cancelled({ signal }: Step, obstacle?: string): Error {
  return new CancelledError("the increment", { cause: signal?.reason, obstacle });
}
