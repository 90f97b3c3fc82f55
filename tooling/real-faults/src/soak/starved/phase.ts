/* One phase: both stores serve at the same time, under the same shortage. */
import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { sharedNowMs, STORE_NAMES, type StoreName } from "./orders.ts";
import { makeQuota, type Quota, startLoops } from "./shortage.ts";
import { REQUEST_GAP_MS, Side } from "./side.ts";
import type { Outcome } from "./tally.ts";

/** A number of busy loops, or the quota. */
export type Shortage = number | "quota";

export interface Phase extends Readonly<Record<StoreName, Outcome>> {
  readonly shortage: Shortage;
}

export interface PhaseOptions {
  /** Before the shortage, so that the latencies are not those of code that is still being compiled. */
  readonly warmUpMs: number;
  readonly durationMs: number;
  readonly modules: Readonly<Record<StoreName, string>>;
  readonly directory: string;
  readonly signal: AbortSignal;
}

const QUOTA_SHARE = 0.25;

/** The orders reach the workers before their first request is due. */
const LEAD_MS = 500;

/** So long the shortage lasts after the last request, while anything is left to do. */
const GRACE_MS = 60_000;
const LOOK_MS = 250;

/** Why no quota can be set here, if that is so. */
export function quotaRefusal(): string | undefined {
  try {
    quotaOf("holdfast").remove();
    return undefined;
  } catch (error) {
    return String(error);
  }
}

/** Runs a phase on new databases, and removes all that it has made. */
export async function runPhase(shortage: Shortage, options: PhaseOptions): Promise<Phase> {
  const { durationMs, modules, signal } = options;
  const directory = await mkdtemp(join(options.directory, "phase-"));
  const sideOf = (store: StoreName): Side =>
    new Side({ store, module: modules[store], folder: join(directory, store) });
  const sides = { holdfast: sideOf("holdfast"), sqlite: sideOf("sqlite") };
  const all = Object.values(sides);
  const quotas = shortage === "quota" ? STORE_NAMES.map(quotaOf) : [];
  let endLoops: (() => Promise<unknown>) | undefined;
  try {
    await sides.sqlite.open();
    await sides.holdfast.open();
    const openedMs = sharedNowMs();
    const startMs = openedMs + LEAD_MS + options.warmUpMs;
    const shorten = async (): Promise<void> => {
      await sleep(startMs - sharedNowMs(), undefined, { signal });
      endLoops = startLoops(shortage === "quota" ? 0 : shortage);
      for (const [index, side] of all.entries()) side.limit(quotas[index]);
    };
    const serve = (side: Side, index: number): Promise<void> => {
      // The requests of the two stores alternate.
      const firstMs = openedMs + LEAD_MS + (index * REQUEST_GAP_MS) / 2;
      return side.serve({ firstMs, startMs, endMs: startMs + durationMs }, signal);
    };
    await Promise.all([shorten(), ...all.map(serve)]);
    const endMs = sharedNowMs() + GRACE_MS;
    while (sharedNowMs() < endMs && !all.every(({ tally }) => tally.isSettled))
      await sleep(LOOK_MS, undefined, { signal });
    const holdfast = sides.holdfast.tally.figures({ openedMs, startMs });
    const sqlite = sides.sqlite.tally.figures({ openedMs, startMs });
    await endLoops?.();
    return {
      shortage,
      holdfast: { ...holdfast, counters: await sides.holdfast.audit() },
      sqlite: { ...sqlite, counters: await sides.sqlite.audit() },
    };
  } finally {
    await Promise.all([endLoops?.(), ...all.map((side) => side.kill())]);
    for (const quota of quotas) quota.remove();
    await rm(directory, { recursive: true });
  }
}

function quotaOf(store: StoreName): Quota {
  return makeQuota(`starved-${process.pid}-${store}`, QUOTA_SHARE);
}
