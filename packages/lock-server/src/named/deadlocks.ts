/*
 * Finds certain deadlocks (K8). An acquisition names the grants that its caller keeps while it waits, so independent tasks of one process are not
 * mistaken for one. No acquisition can name a grant before it is made, so only a new waiter can close a cycle.
 */
import type { WaitStep } from "@holdfast/lock-protocol";
import { NAMED_LOCK_LIMITS } from "@holdfast/lock-protocol/stable";
import type { Acquisition, NameEntry } from "./acquisition.ts";

/** The waiter through which the search reached a lock, and the lock that this waiter keeps. */
interface Way {
  readonly waiter: Acquisition;
  readonly holds: string;
}

/** The graph of waiting. */
export class Deadlocks {
  readonly #entries: ReadonlyMap<string, NameEntry>;
  /** The waiters that keep a grant from being released, by its token. */
  readonly #keepers: Map<bigint | undefined, Set<Acquisition>> = new Map();

  constructor(entries: ReadonlyMap<string, NameEntry>) {
    this.#entries = entries;
  }

  /** An acquisition begins to wait. */
  add(acquisition: Acquisition): void {
    for (const token of acquisition.holding)
      this.#keepers.getOrInsertComputed(token, () => new Set()).add(acquisition);
  }

  /** An acquisition waits no more. */
  remove(acquisition: Acquisition): void {
    for (const token of acquisition.holding) {
      const keepers = this.#keepers.get(token);
      keepers?.delete(acquisition);
      if (keepers?.size === 0) this.#keepers.delete(token);
    }
  }

  /** The shortest cycle that the acquisition would close by waiting. Each lock is visited once. */
  closedBy(acquisition: Acquisition): readonly WaitStep[] | undefined {
    if (acquisition.holding.length === 0) return undefined;
    const kept = new Set<bigint | undefined>(acquisition.holding);
    const ways = new Map<string, Way | undefined>([[acquisition.name, undefined]]);
    // The loop also visits the names that it adds.
    for (const holds of ways.keys()) {
      for (const { token } of this.#entries.get(holds)?.holders ?? []) {
        if (kept.has(token)) return stepsOf({ waiter: acquisition, holds }, ways);
        this.#keepers.get(token)?.forEach((waiter) => {
          ways.getOrInsert(waiter.name, { waiter, holds });
        });
      }
    }
    return undefined;
  }
}

function stepsOf(first: Way, ways: ReadonlyMap<string, Way | undefined>): readonly WaitStep[] {
  const backwards: Way[] = [];
  for (let way = ways.get(first.holds); way !== undefined; way = ways.get(way.holds)) backwards.push(way);
  return [first, ...backwards.toReversed()]
    .slice(0, NAMED_LOCK_LIMITS.steps)
    .map(({ waiter: { acquirer, name }, holds }) => ({
      rid: acquirer.rid,
      member: acquirer.member,
      holds,
      waitsFor: name,
    }));
}
