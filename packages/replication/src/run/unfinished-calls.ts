/*
 * Tracks abandoned calls. A call that a run has given up may still take effect, because no signal undoes a commit. So a
 * dataset gets no further change, and no new plan, until that call has ended. The calls are recorded by endpoint (side),
 * so later runs wait for them too.
 *
 * Calls that only read are not recorded. They change nothing, and the stall limit exists to get past those that hang.
 */
import type { DatasetEndpoint } from "@holdfast/environment";
import { defer, onAbort } from "@holdfast/environment/stable";
import { type PatienceOptions, StallLimit, withPatience } from "./patience.ts";

/** A dataset of one side. */
export interface SideDataset {
  readonly side: DatasetEndpoint;
  readonly path: string;
}

interface UnfinishedCall {
  readonly what: string;
  /** Resolves when the abandoned call has ended, even if it has failed. */
  readonly over: Promise<unknown>;
}

/**
 * The abandoned calls that are still running, by side of the replication and by dataset path. A path without such calls
 * has no entry.
 */
const callsBySide: WeakMap<object, Map<string, readonly UnfinishedCall[]>> = new WeakMap();

/**
 * Records the abandoned calls of `side` under `owner`, so that they outlive a side that each run opens anew. Call it
 * before the side's first call.
 */
export function keepUnfinishedAt(owner: object, side: DatasetEndpoint): void {
  callsBySide.set(side, callsOf(owner));
}

/** The datasets that an abandoned call may still change. */
export function unfinishedPaths(side: DatasetEndpoint): ReadonlySet<string> {
  return new Set(callsOf(side).keys());
}

/**
 * Runs a call that changes a dataset, with a time-out for a lack of progress. It first waits for earlier abandoned
 * calls on that dataset, and is recorded as such if it is abandoned itself.
 */
export async function changeDataset<T>(
  options: PatienceOptions,
  dataset: SideDataset,
  what: string,
  call: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  await awaitUnfinished(options, dataset);
  return withPatience(options, what, (signal) => noteIfGivenUp(dataset, { what, signal }, call(signal)));
}

/** Resolves when all abandoned calls on the dataset have ended. @throws ReplicationError `ERR_HOLDFAST_REPLICATION_STALLED` */
export async function awaitUnfinished(options: PatienceOptions, { side, path }: SideDataset): Promise<void> {
  for (const { what, over } of callsOf(side).get(path) ?? []) {
    const patience = new StallLimit(options, what, "was told to stop, but has gone on");
    using _ = defer(() => patience.end());
    await patience.wait(over);
  }
}

/** Returns `work`, which counts as unfinished from the abort of `signal` until it ends. */
export function noteIfGivenUp<T>(
  { side, path }: SideDataset,
  { what, signal }: { readonly what: string; readonly signal: AbortSignal },
  work: Promise<T>,
): Promise<T> {
  const calls = callsOf(side);
  const end = (): void => {
    unwatch();
    const others = calls.get(path)?.filter((other) => other !== call) ?? [];
    if (others.length > 0) calls.set(path, others);
    else calls.delete(path);
  };
  // A side that is written in JavaScript may return no promise.
  const promise = Promise.resolve(work);
  const call = { what, over: promise.then(end, end) };
  const unwatch = onAbort(signal, () => calls.set(path, [...(calls.get(path) ?? []), call]));
  return promise;
}

function callsOf(side: object): Map<string, readonly UnfinishedCall[]> {
  return callsBySide.getOrInsertComputed(side, () => new Map<string, readonly UnfinishedCall[]>());
}
