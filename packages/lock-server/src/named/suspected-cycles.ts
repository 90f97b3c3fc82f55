/*
 * Finds processes that wait for each other. Their tasks may be independent, so such a cycle is told and never broken.
 */
import type { WaitCycle } from "@holdfast/lock-protocol";
import { NAMED_LOCK_LIMITS } from "@holdfast/lock-protocol/stable";
import type { Acquirer, NameEntry } from "./acquisition.ts";

/** For each waiting client, the other clients that it waits for, each with the name of one lock. */
type Waits = Map<Acquirer, Map<Acquirer, string>>;

/** Some cycles among the acquisitions that have waited since `sinceMs`; at least one if there is any. */
export function suspectedCycles(contended: Iterable<NameEntry>, sinceMs: number): readonly WaitCycle[] {
  const waits = waitsOf(contended, sinceMs);
  const cycles: WaitCycle[] = [];
  const path: { readonly acquirer: Acquirer; readonly waitsFor: string }[] = [];
  const places = new Map<Acquirer, number>();
  for (const acquirer of waits.keys()) visit(acquirer);
  return cycles;

  function visit(acquirer: Acquirer): void {
    const place = places.get(acquirer);
    if (place !== undefined) return found(place);
    places.set(acquirer, path.length);
    for (const [holder, waitsFor] of waits.get(acquirer) ?? []) {
      path.push({ acquirer, waitsFor });
      visit(holder);
      path.pop();
    }
    places.delete(acquirer);
    waits.delete(acquirer);
  }

  function found(place: number): void {
    if (cycles.length === NAMED_LOCK_LIMITS.cycles) return;
    const steps = path.slice(place).map(({ acquirer: { rid, member }, waitsFor }, index, all) => {
      return { rid, member, holds: all.at(index - 1)?.waitsFor ?? waitsFor, waitsFor };
    });
    cycles.push({ steps: steps.slice(0, NAMED_LOCK_LIMITS.steps) });
  }
}

function waitsOf(contended: Iterable<NameEntry>, sinceMs: number): Waits {
  const waits: Waits = new Map();
  for (const { name, holders, waiters } of contended) {
    const [holding = [], waiting = []] = [holders, waiters].map(
      (acquisitions) =>
        new Set(
          [...acquisitions]
            .filter((acquisition) => acquisition.sinceMs <= sinceMs)
            .map(({ acquirer }) => acquirer),
        ),
    );
    for (const waiter of waiting) {
      const awaited = waits.getOrInsertComputed(waiter, () => new Map());
      for (const holder of holding) awaited.set(holder, name);
      awaited.delete(waiter);
    }
  }
  return waits;
}
