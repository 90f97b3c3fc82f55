/*
 * Replicates all datasets of a source to a target: lists both, plans each dataset, and sends what is missing. It
 * destroys nothing that it did not create. It may be interrupted at any time, and the next run resumes.
 */
import { beginCopy, copyVolume, planVolume } from "./run/copy-volume.ts";
import { runDataset } from "./run/dataset-run.ts";
import { EventFeed, type ReplicationEvent } from "./run/events.ts";
import { type ReplicationOptions, settleOptions, type SettledOptions } from "./run/options.ts";
import { isGood, type ReplicationReport } from "./run/outcome.ts";
import { askForOmissions, takeWarnings, withOmissions } from "./run/remarks.ts";
import { survey } from "./run/survey.ts";
import { TargetPlaces } from "./run/target-places.ts";
import { Throttle } from "./run/throttle.ts";
import { PriorityLimiter } from "./run/priority-limiter.ts";
import { changeDataset } from "./run/unfinished-calls.ts";
import { surveyVolumes } from "./run/volume-survey.ts";

/** A running replication. It can be iterated once for its events, which end when the run ends. */
export interface ReplicationRun extends AsyncIterable<ReplicationEvent> {
  /**
   * The report of the run, which also lists the datasets that failed.
   *
   * @throws {@link ReplicationError} or an endpoint's error if the run could not begin: a side cannot be read, or the
   * datasets cannot be mapped to the target.
   */
  readonly result: Promise<ReplicationReport>;
}

/**
 * Begins to replicate.
 *
 * @example
 * const run = replicate({ source, target, job: "nightly", clock: nodeClock });
 * for await (const event of run) if (event.type === "finished") console.log(event.path, event.outcome.state);
 * const { isInSync } = await run.result;
 */
export function replicate(options: ReplicationOptions): ReplicationRun {
  const settled = settleOptions(options);
  const feed = new EventFeed();
  const result = runAll(settled, feed);
  result.then(
    () => feed.end(),
    // The reader of the events gets the error too.
    (error: unknown) => feed.end(error),
  );
  return { result, [Symbol.asyncIterator]: () => feed[Symbol.asyncIterator]() };
}

async function runAll(options: SettledOptions, feed: EventFeed): Promise<ReplicationReport> {
  const startedMs = options.clock.now();
  const [first, omissions] = await Promise.all([survey(options), askForOmissions(options)]);
  const shared = {
    options,
    feed,
    volumes: await surveyVolumes(options, first),
    turns: new PriorityLimiter(options.concurrency),
    objectTurns: new PriorityLimiter(1),
    throttle: new Throttle(options.clock, options.bytesPerSecond),
  };
  const volumeRun = shared.volumes && { ...shared, survey: first, volumes: shared.volumes };
  const copy = volumeRun && !options.dryRun ? await beginCopy(volumeRun) : undefined;
  const seen = copy?.context.survey ?? first;
  const places = new TargetPlaces(options, new Set(seen.targets.keys()), seen.pairs);
  const context = { ...shared, survey: seen, places };
  const [ofDatasets] = await Promise.all([
    Promise.all(seen.pairs.map((pair) => runDataset(context, pair))),
    options.dryRun ? undefined : releaseAside(options, seen.heldAside),
  ]);
  const outcomes = withOmissions(options, ofDatasets, omissions);
  const warnings = [...(seen.restore?.warnings ?? []), ...(await takeWarnings(options))];
  const volume = copy && (await copyVolume(copy, outcomes));
  return {
    ...(warnings.length === 0 ? {} : { warnings }),
    outcomes,
    ...(volume && { volume }),
    ...(volumeRun && options.dryRun ? await planVolume(volumeRun, outcomes) : {}),
    isInSync: outcomes.every(isGood) && (volume?.lacks.length ?? 0) === 0,
    bytes: outcomes.reduce((sum, { bytes }) => sum + bytes, volume?.bytes ?? 0),
    durationMs: options.clock.now() - startedMs,
  };
}

/** Releases this job's holds on datasets that it no longer replicates. */
async function releaseAside(options: SettledOptions, paths: readonly string[]): Promise<void> {
  const { source, job } = options;
  await Promise.all(
    paths.map((path) =>
      changeDataset(options, { side: source, path }, `releasing ${source.nameOf(path)}`, (signal) =>
        source.settle(path, undefined, job, signal),
      ).catch(() => {
        // A failure to release these holds is ignored. It does not affect the replicated datasets, and the next run
        // tries again.
      }),
    ),
  );
}
