/*
 * Faults of a host whose processes share a page cache.
 */
import type { CacheFault } from "../plan/fault-kinds.ts";
import { Ambush } from "./ambush.ts";
import type { FaultHandler } from "./field.ts";

/** Longer than a journal goes on with relaxed entries while its flush waits. */
const STALL_MS_MAX = 2000;

/** A short absence leaves the run time for more. */
const DOWN_MS_MAX = 300;

/** Handlers of faults of the cache. */
export const CACHE_HANDLERS: Readonly<Record<CacheFault, FaultHandler>> = {
  "crash-all": ({ fleet }, { random }) => {
    for (const host of fleet.hosts) fleet.kill(host, { restartMs: random.range(0, DOWN_MS_MAX) });
  },
  "power-loss-in-sync": (field, { random }) => {
    const stallMs = random.range(0, STALL_MS_MAX);
    field.disk.cache?.stall(field.world.nowMs + stallMs);
    field.later(stallMs, () => field.losePower(random.range(0, DOWN_MS_MAX)));
  },
  "entry-not-written-back": (field, { random }) => new Ambush(field, random).spoil("journal"),
  "commit-not-written-back": (field, { random }) =>
    new Ambush(field, random).spoil(
      random.pick(["record", "record-copy", "tree-node", "segment-footer"] as const) ?? "record",
    ),
  "mark-not-written-back": async (field, { random, victim, fault }) => {
    new Ambush(field, random).spoil(random.chance(0.75) ? "splitter-x" : "splitter-y");
    field.crash(await field.server(victim), fault);
  },
};
