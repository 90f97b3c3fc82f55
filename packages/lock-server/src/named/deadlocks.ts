/*
 * Finds certain deadlocks (K8). A claim names the grants that its caller keeps while it waits, so independent tasks of one process are not
 * mistaken for one. No claim can name a grant before it is made, so only a new waiter can close a cycle.
 */
import type { WaitStep } from "@holdfast/lock-protocol";
import { NAMED_LOCK_LIMITS } from "@holdfast/lock-protocol/stable";
import type { Claim, NameEntry } from "./claim.ts";

/** The waiter through which the search reached a lock, and the lock that this waiter keeps. */
interface Way {
  readonly waiter: Claim;
  readonly holds: string;
}

/** The graph of waiting. */
export class Deadlocks {
  readonly #entries: ReadonlyMap<string, NameEntry>;
  /** The waiters that keep a grant from being released, by its token. */
  readonly #keepers: Map<bigint | undefined, Set<Claim>> = new Map();

  constructor(entries: ReadonlyMap<string, NameEntry>) {
    this.#entries = entries;
  }

  /** A claim begins to wait. */
  add(claim: Claim): void {
    for (const token of claim.holding)
      this.#keepers.set(token, (this.#keepers.get(token) ?? new Set<Claim>()).add(claim));
  }

  /** A claim waits no more. */
  remove(claim: Claim): void {
    for (const token of claim.holding) {
      const keepers = this.#keepers.get(token);
      keepers?.delete(claim);
      if (keepers?.size === 0) this.#keepers.delete(token);
    }
  }

  /** The shortest cycle that the claim would close by waiting. Each lock is visited once. */
  closedBy(claim: Claim): readonly WaitStep[] | undefined {
    if (claim.holding.length === 0) return undefined;
    const kept = new Set<bigint | undefined>(claim.holding);
    const ways = new Map<string, Way | undefined>([[claim.name, undefined]]);
    // The loop also visits the names that it adds.
    for (const holds of ways.keys()) {
      for (const { token } of this.#entries.get(holds)?.holders ?? []) {
        if (kept.has(token)) return stepsOf({ waiter: claim, holds }, ways);
        this.#keepers.get(token)?.forEach((waiter) => {
          if (!ways.has(waiter.name)) ways.set(waiter.name, { waiter, holds });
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
    .map(({ waiter: { claimant, name }, holds }) => ({
      rid: claimant.rid,
      member: claimant.member,
      holds,
      waitsFor: name,
    }));
}
