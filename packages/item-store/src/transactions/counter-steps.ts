/* The arithmetic of counters, which a member and its server both do. */
import { CancelledError, HoldfastError } from "@holdfast/environment/internal";
import { hasLifetime, type Lifetime, readLifetime } from "@holdfast/segment/internal";
import type { Key } from "@holdfast/wire-format";
import { equalBytes } from "@holdfast/wire-format/internal";
import { storedValueOf, userValueOf } from "../lifetimes/stored-value.ts";
import { userKeyBytes } from "../keys/user-key.ts";
import { shownKey } from "../errors/shown-key.ts";

/** An increment found a value that is not a counter, or its result would not be a safe integer. Nothing was changed. */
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
export interface Increment {
  readonly by: number;
  /** The lifetime that the counter gets if this increment creates it. */
  readonly lifetime: Lifetime | undefined;
  readonly signal: AbortSignal | undefined;
}

/** The result of applying the first several of a list of increments to a counter. */
export interface Counted {
  /** For each applied increment, the new count or an error. */
  readonly outcomes: readonly (number | Error)[];
  /** The counter's new stored value; undefined if the increments leave it unchanged. */
  readonly value: Uint8Array | undefined;
  readonly lifetime: Lifetime | undefined;
}

/** More bytes than any safe integer has as text, including a sign and a line ending. */
const TEXT_BYTES_MAX = 32;

/** What the encoding "structured" stores for -0, which JSON cannot hold. */
const MINUS_ZERO = Uint8Array.of(0xc1, 0xd4, 0x01, 0xc0);

/**
 * True for a stored -0, which counts as 0, but only in a transaction. A server leaves it unchanged, because the callers of 0.7 would
 * report a failure for an increment that has taken effect.
 */
export function isMinusZero(stored: Uint8Array | undefined): boolean {
  return stored !== undefined && equalBytes(userValueOf(stored), MINUS_ZERO);
}

/** The number in the stored value of an unexpired item. @throws {@link CounterError} `ERR_HOLDFAST_NOT_A_COUNTER`. */
export function countOf(key: Key, stored: Uint8Array | undefined): number | undefined {
  const count = numberOf(stored && userValueOf(stored));
  if (count === undefined || Number.isSafeInteger(count)) return count;
  if (isMinusZero(stored)) return 0;
  throw new CounterError("ERR_HOLDFAST_NOT_A_COUNTER", shownKey(userKeyBytes(key)));
}

/** The number after an increment, or the error that refuses it. */
export function sumOf(key: Key, count: number | undefined, by: number): number | CounterError {
  const sum = (count ?? 0) + by;
  if (Number.isSafeInteger(sum)) return sum;
  return new CounterError("ERR_HOLDFAST_COUNTER_OVERFLOW", shownKey(userKeyBytes(key)));
}

/**
 * The counter's new stored value after increments that were shipped to the server; undefined if they change nothing, or
 * the item is no counter.
 * @param stored - The current value, unless it has expired.
 * @param packed - A stored value whose text lists the numbers to add, separated by commas, and whose lifetime is that
 * for a new counter.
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

/** Applies increments to the stored value of an unexpired counter. It may stop early, and leave the rest for the next write. */
export function apply(key: Key, stored: Uint8Array | undefined, steps: readonly Increment[]): Counted {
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
    // The remaining increments are left for the next write once one has created a counter with a lifetime. That counter
    // may have expired already, and they would be lost with it.
    if (isNew && lifetime !== undefined) break;
  }
  const value = count === before ? undefined : storedValueOf(digitsOf(String(count)), lifetime);
  return { outcomes, value, lifetime };
}

/** Encodes ASCII digits. For such short text, a loop is faster than the UTF-8 encoder. */
export function digitsOf(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  for (let index = 0; index < text.length; index += 1) bytes[index] = text.charCodeAt(index);
  return bytes;
}

/** NaN if the value is no number. A line end is allowed, as `echo` leaves one. */
function numberOf(value: Uint8Array | undefined): number | undefined {
  if (value === undefined) return undefined;
  const text = value.length > TEXT_BYTES_MAX ? "" : String.fromCharCode(...value);
  return /^[+-]?\d+(\r?\n)?$/.test(text) ? Number(text) : Number.NaN;
}

export function cancelled({ signal }: Increment, obstacle?: string): Error {
  return new CancelledError("the increment", { cause: signal?.reason, obstacle });
}
