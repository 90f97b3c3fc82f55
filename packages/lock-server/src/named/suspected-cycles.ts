/*
 * Finds processes that wait for each other. Their tasks may be independent, so such a cycle is told and never broken.
 */
import type { WaitCycle } from "@holdfast/lock-protocol";
import { NAMED_LOCK_LIMITS } from "@holdfast/lock-protocol/stable";
import type { Claimant, NameEntry } from "./claim.ts";

/** For each waiting client, the other clients that it waits for, each with the name of one lock. */
type Waits = Map<Claimant, Map<Claimant, string>>;

/** Some cycles among the claims that have waited since `sinceMs`; at least one if there is any. */
export function suspectedCycles(contended: Iterable<NameEntry>, sinceMs: number): readonly WaitCycle[] {
  const waits = waitsOf(contended, sinceMs);
  const cycles: WaitCycle[] = [];
  const path: { readonly claimant: Claimant; readonly waitsFor: string }[] = [];
  const places = new Map<Claimant, number>();
  for (const claimant of waits.keys()) visit(claimant);
  return cycles;

  function visit(claimant: Claimant): void {
    const place = places.get(claimant);
    if (place !== undefined) return found(place);
    places.set(claimant, path.length);
    for (const [holder, waitsFor] of waits.get(claimant) ?? []) {
      path.push({ claimant, waitsFor });
      visit(holder);
      path.pop();
    }
    places.delete(claimant);
    waits.delete(claimant);
  }

  function found(place: number): void {
    if (cycles.length === NAMED_LOCK_LIMITS.cycles) return;
    const steps = path.slice(place).map(({ claimant: { rid, member }, waitsFor }, index, all) => {
      return { rid, member, holds: all.at(index - 1)?.waitsFor ?? waitsFor, waitsFor };
    });
    cycles.push({ steps: steps.slice(0, NAMED_LOCK_LIMITS.steps) });
  }
}

function waitsOf(contended: Iterable<NameEntry>, sinceMs: number): Waits {
  const waits: Waits = new Map();
  for (const { name, holders, waiters } of contended) {
    const [holding = [], waiting = []] = [holders, waiters].map(
      (claims) =>
        new Set([...claims].filter((claim) => claim.sinceMs <= sinceMs).map(({ claimant }) => claimant)),
    );
    for (const waiter of waiting) {
      const awaited = waits.get(waiter) ?? new Map<Claimant, string>();
      for (const holder of holding) awaited.set(holder, name);
      awaited.delete(waiter);
      waits.set(waiter, awaited);
    }
  }
  return waits;
}
