/*
 * Counters: items that hold a whole number as decimal text.
 *
 * Concurrent transactions on one key would overtake each other. So a store has one transaction per counter under way, and the increments
 * that arrive meanwhile share the next one.
 */
import {
  CancelledError,
  type Check,
  Gatherer,
  HoldfastError,
  integerIn,
  unlessAborted,
  utf8,
} from "@holdfast/environment/internal";
import { hasLifetime, type Lifetime, readLifetime } from "@holdfast/segment/internal";
import type { Key } from "@holdfast/wire-format";
import type { Binding } from "../datasets/binding.ts";
import type { DatasetStore } from "../datasets/dataset.ts";
import { storedValueOf, userValueOf } from "../lifetimes/stored-value.ts";
import type { LivingTransaction } from "../transactions/transaction.ts";
import { userKeyBytes } from "../user-key.ts";
import { keyName } from "../watches.ts";
import { shownKey } from "./shown-key.ts";

/** An increment met a value that is no counter, or would leave the safe integers. It changed nothing. */
export class CounterError extends HoldfastError<
  "ERR_HOLDFAST_NOT_A_COUNTER" | "ERR_HOLDFAST_COUNTER_OVERFLOW",
  { readonly key: string }
> {
  constructor(code: CounterError["code"], key: string) {
    const message =
      code === "ERR_HOLDFAST_NOT_A_COUNTER"
        ? `the value of ${key} is no whole number in decimal digits within`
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

/** Above the longest safe integer with a sign and a line end. */
const TEXT_BYTES_MAX = 32;

/** The counters with a transaction under way. */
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

/** Resolves with the outcomes of the first steps. The others are left for the next transaction. */
function commit(
  { store, life }: Binding,
  key: Key,
  steps: readonly Step[],
): Promise<readonly (number | Error)[]> {
  const run = (): Promise<readonly (number | Error)[]> =>
    store.transaction((transaction) => apply(transaction, key, steps));
  return life?.during(run, undefined) ?? run();
}

async function apply(
  transaction: LivingTransaction,
  key: Key,
  steps: readonly Step[],
): Promise<readonly (number | Error)[]> {
  const stored = await transaction.getLiving(key);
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
    // That lifetime may be over already, and later steps would end with it. The next transaction judges it.
    if (isNew && lifetime !== undefined) break;
  }
  if (count !== before) transaction.put(key, storedValueOf(utf8.encode(String(count)), lifetime));
  return outcomes;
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
