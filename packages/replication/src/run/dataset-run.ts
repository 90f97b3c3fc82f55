/*
 * Replicates one dataset: plans, transfers, and after a failure reads both sides and plans again.
 *
 * A new plan never goes beyond the last snapshot of the first plan. So a run ends even if its source keeps getting new
 * snapshots.
 */
import {
  type DatasetState,
  type DatasetVersion,
  isError,
  sleep,
  type TransferStep,
} from "@holdfast/environment";
import { makeAborter, messageOf } from "@holdfast/environment/stable";
import { type DatasetPlan, planDataset } from "../plan-dataset.ts";
import { ReplicationError } from "../replication-error.ts";
import { conflictReason } from "./conflict-reason.ts";
import type { DatasetOutcome, OutcomeState } from "./outcome.ts";
import { withPatience } from "./patience.ts";
import { isPassing, retryPause } from "./retries.ts";
import type { DatasetPair } from "./survey.ts";
import type { TargetPlaces } from "./target-places.ts";
import { countArrival, newTally, type Tally, transfer, type TransferContext } from "./transfer.ts";
import { awaitUnfinished, changeDataset } from "./unfinished-calls.ts";

/** The stall limit for releasing holds after a failure or a cancellation, in milliseconds. */
const RELEASE_MS = 10_000;

/** What all datasets of a run share. */
export interface RunContext extends TransferContext {
  readonly places: TargetPlaces;
}

/** Brings one dataset up to date, if that is possible. Never throws: what went wrong is in the outcome. */
export async function runDataset(context: RunContext, pair: DatasetPair): Promise<DatasetOutcome> {
  const tally = newTally();
  const ended = await outcomeOf(context, pair, tally);
  const outcome = tally.omitted.length === 0 ? ended : { ...ended, omittedObjects: tally.omitted };
  if (outcome.state === "failed" || outcome.state === "cancelled") context.places.failed(pair.targetPath);
  context.feed.tell({ type: "finished", path: pair.path, outcome });
  return outcome;
}

async function outcomeOf(context: RunContext, pair: DatasetPair, tally: Tally): Promise<DatasetOutcome> {
  const { path, targetPath } = pair;
  try {
    const plan = await bringUpToDate(context, pair, tally);
    const newest = tally.newest ?? (plan.state === "in-sync" ? plan.newest : undefined);
    const reason = conflictReason(
      { ...context, planOf: (other) => planPair(context, other, other.last) },
      pair,
      plan,
    );
    return {
      path,
      targetPath,
      state: stateAfter(plan, tally),
      snapshotsCount: plan.state === "steps" ? snapshotsOf(plan.steps) : tally.snapshotsCount,
      ...(plan.state === "steps" ? { steps: plan.steps } : {}),
      bytes: tally.bytes,
      ...(newest === undefined ? {} : { newest }),
      ...(reason === undefined ? {} : { reason }),
    };
  } catch (cause) {
    const error = isError(cause) ? cause : new Error(String(cause));
    const isCancelled = context.options.signal.aborted;
    return {
      path,
      targetPath,
      state: isCancelled ? "cancelled" : "failed",
      snapshotsCount: tally.snapshotsCount,
      bytes: tally.bytes,
      ...(tally.newest === undefined ? {} : { newest: tally.newest }),
      reason: isCancelled ? "the run was ended before this dataset was done" : error.message,
      error,
    };
  }
}

/** The outcome's state. A conflict is reported as such, even if some snapshots arrived before it. */
function stateAfter({ state }: DatasetPlan, { snapshotsCount }: Tally): OutcomeState {
  if (state === "steps") return "planned";
  return state === "in-sync" && snapshotsCount > 0 ? "replicated" : state;
}

/** Transfers and retries until nothing more can be sent, and resolves with the final plan. */
async function bringUpToDate(context: RunContext, pair: DatasetPair, tally: Tally): Promise<DatasetPlan> {
  const { options, feed } = context;
  const plan = planPair(context, pair, pair.last);
  const last = plan.state === "steps" ? plan.steps.at(-1)?.to : pair.last;
  const stepsCount = plan.state === "steps" ? plan.steps.length : 0;
  feed.tell({ type: "planned", path: pair.path, state: plan.state, stepsCount });
  if (options.dryRun) return plan;

  let current = { pair, plan };
  let failure: unknown;
  let failuresCount = 0;
  let waitMs = 0;
  let reached = progressOf(pair, tally);
  for (;;) {
    try {
      if (failuresCount > 0 || context.survey.changingPaths.has(pair.targetPath)) {
        if (waitMs > 0) await sleep(options.clock, waitMs, options.signal);
        const again = await rereadPair(context, pair);
        current = { pair: again, plan: planPair(context, again, last) };
        // If the new plan starts with the step that has just failed, that step is retried only after a transient error.
        if (failuresCount > 0 && !isPassing(failure) && isFirstStep(current.plan, tally.attempted))
          throw failure;
        const { attempted } = tally;
        // A stream that was given up may have arrived all the same.
        if (attempted !== undefined && hasSnapshot(again.target, attempted.to))
          countArrival(tally, attempted);
        const progress = progressOf(again, tally);
        if (progress !== reached) failuresCount = 0;
        reached = progress;
      }
      return await carryOut(context, current.pair, current.plan, tally);
    } catch (error) {
      failuresCount += 1;
      if (error === failure || failuresCount >= options.attempts || options.signal.aborted)
        throw await released(context, pair, tally, error);
      failure = error;
      waitMs = isPassing(error) ? retryPause(failuresCount) : 0;
      if (isPassing(error)) feed.tell({ type: "retry", path: pair.path, error, waitMs });
    }
  }
}

/** Executes a plan, and resolves with the plan that describes the state afterwards. */
async function carryOut(
  context: RunContext,
  pair: DatasetPair,
  plan: DatasetPlan,
  tally: Tally,
): Promise<DatasetPlan> {
  const { options, places } = context;
  const { source, target, job } = options;
  const sent = { side: source, path: pair.path };
  if ((plan.state === "steps" || plan.state === "in-sync") && plan.discardsPartial)
    await changeDataset(
      options,
      { side: target, path: pair.targetPath },
      `discarding what is left of a stream to ${target.nameOf(pair.targetPath)}`,
      (end) => target.discardPartial(pair.targetPath, end),
    );
  if (plan.state === "in-sync") {
    places.settled(pair.targetPath, true);
    // The dataset is in sync. The source's bookmark of the target's state (the cursor) is updated anyway, because an
    // earlier run may have lost the acknowledgement of its transfer.
    await changeDataset(options, sent, `moving the cursor of ${source.nameOf(pair.path)}`, (end) =>
      source.settle(pair.path, plan.newest, job, end),
    );
    return plan;
  }
  if (plan.state !== "steps") {
    places.settled(pair.targetPath, pair.target !== undefined);
    // Nothing can be sent, and a conflict may last for any time. So the holds that earlier runs put on the source's
    // snapshots are released; otherwise old snapshots would fill the source.
    await changeDataset(options, sent, `releasing ${source.nameOf(pair.path)}`, (end) =>
      source.settle(pair.path, undefined, job, end),
    );
    return plan;
  }
  if (hasArrived(pair.target)) {
    places.settled(pair.targetPath, true);
    await places.ancestorsSettled(pair.targetPath);
  } else {
    await places.makeRoom(pair.targetPath);
  }
  for (const step of plan.steps) {
    await transfer(context, pair, step, tally);
    places.settled(pair.targetPath, true);
  }
  const newest = plan.steps.at(-1)?.to ?? plan.base;
  return newest === undefined ? plan : { state: "in-sync", newest, discardsPartial: false };
}

/** Plans one dataset, up to the snapshot `last` if that is given. */
export function planPair(
  { options, survey }: Pick<RunContext, "options" | "survey">,
  { source, target }: DatasetPair,
  last: DatasetVersion | undefined,
): DatasetPlan {
  return planDataset({
    sender: source.versions,
    receiver: isThere(target) ? target?.versions : undefined,
    partial: target?.partial,
    initial: options.initial,
    intermediate: options.intermediate,
    isChosen: (version) => options.isChosen(version) && (last === undefined || version.order <= last.order),
    baseIsNewest: survey.targetTraits.baseIsNewest,
    ranges: survey.sourceTraits.ranges && survey.targetTraits.ranges,
  });
}

/** Reads the state of one dataset on both sides again, after the abandoned calls at the target have ended. */
async function rereadPair({ options }: RunContext, pair: DatasetPair): Promise<DatasetPair> {
  const { source, target } = options;
  await awaitUnfinished(options, { side: target, path: pair.targetPath });
  const [sourceState, targetState] = await Promise.all([
    withPatience(options, `the state of ${source.nameOf(pair.path)}`, (signal) =>
      source.dataset(pair.path, signal),
    ),
    withPatience(options, `the state of ${target.nameOf(pair.targetPath)}`, (signal) =>
      target.dataset(pair.targetPath, signal),
    ),
  ]);
  // A dataset that is gone from the source counts as one without versions. The plan then says "nothing to send", or
  // names what the target still has.
  return { ...pair, source: sourceState ?? { ...pair.source, versions: [] }, target: targetState };
}

/**
 * Releases the source's holds for a failed transfer, unless the target can resume it in the next run. Resolves with the
 * error for the dataset's outcome.
 */
async function released(
  context: RunContext,
  pair: DatasetPair,
  { bytes }: Tally,
  error: unknown,
): Promise<unknown> {
  const { source, target, clock, job } = context.options;
  const options = { clock, stallMs: RELEASE_MS, signal: makeAborter().signal };
  try {
    await awaitUnfinished(options, { side: target, path: pair.targetPath });
  } catch {
    // An abandoned call is still running at the target, so the source keeps its holds. The stream may yet arrive, and
    // its snapshot would then be the base of the next transfer.
    return new ReplicationError(
      "ERR_HOLDFAST_REPLICATION_STALLED",
      `${messageOf(error)}; the target may still be at work, so the source keeps its holds until a later run`,
      { stallMs: context.options.stallMs },
      { cause: error },
    );
  }
  try {
    const sent = { side: source, path: pair.path };
    const what = `releasing ${source.nameOf(pair.path)}`;
    // A dataset that has sent no byte has no partial receive, so the target need not be asked. That is true of most
    // datasets of a cancelled run.
    const isBegun = bytes > 0 || pair.target?.partial !== undefined;
    const state = isBegun
      ? await withPatience(options, what, (end) => target.dataset(pair.targetPath, end))
      : undefined;
    if (state?.partial === undefined)
      await changeDataset(options, sent, what, (end) => source.settle(pair.path, undefined, job, end));
    return error;
  } catch (cause) {
    const message = messageOf(error);
    const left = messageOf(cause);
    return new Error(`${message}; what is held for it at the source is released by the next run (${left})`, {
      cause: error,
    });
  }
}

/** True for a dataset that exists and is neither a placeholder nor vacant. */
function isThere(state: DatasetState | undefined): boolean {
  return state !== undefined && !state.isPlaceholder && state.isVacant !== true;
}

/** True for a dataset under which children may be created. One that has only a part of its first stream may have to be removed again. */
function hasArrived(state: DatasetState | undefined): boolean {
  return isThere(state) && state?.versions.some(({ kind }) => kind === "snapshot") === true;
}

function hasSnapshot(state: DatasetState | undefined, { guid }: DatasetVersion): boolean {
  return (
    isThere(state) && state?.versions.some((own) => own.kind === "snapshot" && own.guid === guid) === true
  );
}

/** A text that changes whenever the target has received more, even just a further part of a stream. */
function progressOf({ target }: DatasetPair, tally: Tally): string {
  return `${tally.snapshotsCount} ${tally.objectPlaces.size} ${target?.partial?.position ?? ""}`;
}

/** True if the plan begins with the step that was tried last. */
function isFirstStep(plan: DatasetPlan, attempted: TransferStep | undefined): boolean {
  return guidsOf(plan.state === "steps" ? plan.steps[0] : undefined) === guidsOf(attempted);
}

function guidsOf(step: TransferStep | undefined): string {
  return [step?.from, ...(step?.through ?? []), step?.to].map((version) => version?.guid).join(" ");
}

function snapshotsOf(steps: readonly { readonly through: readonly unknown[] }[]): number {
  return steps.reduce((sum, { through }) => sum + through.length + 1, 0);
}
