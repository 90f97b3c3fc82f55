/* The jobs that wait again after a worker has taken them. Their tickets stay where they are, and the head lists them in their order. */
import { isReadyKey, type Placed } from "./records.ts";

/** An entry in the head's list of returned jobs. Entries written by earlier releases have no priority and no due time. */
export interface Returned {
  readonly key: string;
  readonly isSolo: boolean;
  readonly priority?: number | undefined;
  readonly dueAtMs?: number | undefined;
  /** True after a `RateLimitError`. Such a job is the first of its priority, whereas the others precede all priorities. */
  readonly isHeld?: true | undefined;
}

/** Builds a job's entry for the list of returned jobs. */
export function returnedOf({ key, ticket: { isSolo, priority, dueAtMs } }: Placed): Returned {
  return { key, isSolo, priority, dueAtMs };
}

/** Inserts a job at its original position in the queue's order, regardless of the order in which jobs were returned. */
export function insertReturned(list: Returned[], job: Returned): void {
  list.splice(list.findLastIndex((other) => compare(other, job) < 0) + 1, 0, job);
}

/** The keys of the jobs that were returned by a `RateLimitError`, grouped by priority. */
export function heldKeysOf(list: readonly Returned[]): Readonly<Record<string, readonly string[]>> {
  const keys: Record<string, string[]> = {};
  for (const { key, priority = 0, isHeld } of list) if (isHeld === true) (keys[priority] ??= []).push(key);
  return keys;
}

function compare(one: Returned, other: Returned): number {
  return (
    Number(one.isHeld ?? false) - Number(other.isHeld ?? false) ||
    (other.priority ?? 0) - (one.priority ?? 0) ||
    (one.dueAtMs ?? 0) - (other.dueAtMs ?? 0) ||
    Number(isReadyKey(one.key)) - Number(isReadyKey(other.key)) ||
    (one.key < other.key ? -1 : 1)
  );
}
