/*
 * A run on one host, whose processes use the volume through the kernel's page cache.
 */
import type { RandomStream } from "../world/random-stream.ts";
import { drawFaults, type Fault } from "./draw-faults.ts";
import { CACHE_FAULTS, type FaultKind } from "./fault-kinds.ts";
import { NO_OBJECTS } from "./objects-config.ts";
import { type CacheMode, type RunConfig, USUAL_MIB } from "./run-config.ts";
import { NO_SNAPSHOTS } from "./snapshots-config.ts";
import { NO_TRANSACTIONS } from "./transactions-config.ts";

interface Shape {
  readonly config: RunConfig;
  readonly faults: readonly Fault[];
}

/** Each strict write flushes the pages of all processes, so most relaxed runs have no other writers. */
const QUIET_SHARE = 0.75;

/** Of the quiet runs, so many have only losses of power. Only there the age of a lost write is judged. */
const PUNCTUAL_SHARE = 0.2;

/** The faults of a quiet run lie further apart by this factor, so that relaxed writes grow old between them. */
const QUIET_STRETCH = 3;

/** The faults of the cache come on top of the others, so they lie further apart too. */
const OWN_STRETCH = 2;

/** Longer runs have a long fault, and get those of the cache only at their start. */
const ORDINARY_MS_MAX = 8000;

const KIND_PROBABILITY = 0.4;

/** Reshapes the run that a seed has drawn. Faults that were asked for get no others beside them. */
export function aroundCache(
  drawn: Shape,
  random: RandomStream,
  { cache, faults: wished }: { readonly cache: CacheMode; readonly faults: readonly FaultKind[] | undefined },
): Shape {
  const device = { ...drawn.config.device, isCacheVolatile: true, isLocal: true };
  const config = { ...drawn.config, device, isOneHost: true, cache };
  const own = wished === undefined ? drawOwn(random, Math.min(config.chaosMs, ORDINARY_MS_MAX)) : [];
  // The processes of one kernel have one clock, which cannot stop for one of them.
  const faults = [...drawn.faults.filter(({ kind }) => kind !== "hidden-pause"), ...own].sort(
    (a, b) => a.atMs - b.atMs,
  );
  if (cache === "strict" || config.chaosMs > ORDINARY_MS_MAX || !random.fork("quiet").chance(QUIET_SHARE))
    return { config, faults };
  const isPunctual = wished === undefined && random.fork("punctual").chance(PUNCTUAL_SHARE);
  return {
    config: { ...withoutOtherWriters(config), chaosMs: config.chaosMs * QUIET_STRETCH },
    faults: stretched(
      isPunctual ? drawSparse(random, ["power-loss"], config.chaosMs) : faults,
      QUIET_STRETCH,
    ),
  };
}

function drawOwn(random: RandomStream, chaosMs: number): readonly Fault[] {
  const kinds = CACHE_FAULTS.filter((kind) => random.fork(kind).chance(KIND_PROBABILITY));
  return drawSparse(random, ["power-loss", ...kinds], chaosMs);
}

function drawSparse(random: RandomStream, kinds: readonly FaultKind[], chaosMs: number): readonly Fault[] {
  const faults = drawFaults(random.fork("faults"), { chaosMs: chaosMs / OWN_STRETCH, damage: "none", kinds });
  return stretched(faults, OWN_STRETCH).map((fault) => ({ ...fault, id: `cache-${fault.id}` }));
}

function stretched(faults: readonly Fault[], factor: number): readonly Fault[] {
  return faults.map((fault) => ({ ...fault, atMs: Math.round(fault.atMs * factor) }));
}

function withoutOtherWriters(config: RunConfig): RunConfig {
  return {
    ...config,
    volume: { ...config.volume, sizeMiB: USUAL_MIB },
    load: { ...config.load, clientCount: 0, visitorCount: 0 },
    sessions: { ...config.sessions, callerCount: 0 },
    contenderCount: 0,
    isWatched: false,
    hasQueue: false,
    objects: NO_OBJECTS,
    snapshots: NO_SNAPSHOTS,
    transactions: NO_TRANSACTIONS,
  };
}
