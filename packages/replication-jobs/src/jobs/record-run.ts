/*
 * Runs a job, and writes its state at the start and at the end. Two processes never run one job at the same time. If the state cannot
 * be written, data is still replicated.
 */
import { HoldfastError, isError, messageOf } from "@holdfast/environment/internal";
import type { ReplicationEvent } from "@holdfast/replication";
import {
  basesOf,
  begun,
  ended,
  type KnownReplicationJob,
  type ReplicationJobStates,
  targetsOf,
  withTargets,
} from "./job-state.ts";
import { ReplicationJobTargets, UNIDENTIFIED } from "./job-targets.ts";
import type { ReplicationJob } from "./replication-job.ts";
import {
  type ReplicationJobPorts,
  type ReplicationJobReport,
  type ReplicationJobRunOptions,
  runJob,
} from "./run-job.ts";

/** Another process runs this job. */
export class JobBusyError extends HoldfastError<"ERR_HOLDFAST_REPLICATION_BUSY", { readonly job: string }> {
  static override readonly name: string = "JobBusyError";

  constructor(job: string, advice: string = "wait until it ends, or give this one another name with --job") {
    super(
      "ERR_HOLDFAST_REPLICATION_BUSY",
      "conflict",
      `another process is running the job "${job}": ${advice}`,
      { job },
    );
  }
}

/** Options of the run, and the store for its state. */
export interface RecordedRunOptions extends ReplicationJobRunOptions {
  readonly states: ReplicationJobStates;
  readonly warn: (message: string) => void;
}

/** Runs a job once, as {@link runJob} does. @throws {@link JobBusyError}, and whatever that throws. */
export async function recordRun(
  job: ReplicationJob,
  ports: ReplicationJobPorts,
  options: RecordedRunOptions,
): Promise<ReplicationJobReport> {
  const { states, warn } = options;
  const run = (targets: ReplicationJobTargets, onEvent = options.onEvent): Promise<ReplicationJobReport> =>
    runJob(job, ports, { ...options, targets, onEvent, neededGuids: () => needed(job, states) });
  const read = (): Promise<KnownReplicationJob | undefined> =>
    states.read(job.name).catch((error: unknown) => {
      warn(messageOf(error));
      return undefined;
    });
  const targetsIn = (known: KnownReplicationJob | undefined): ReplicationJobTargets =>
    new ReplicationJobTargets(job, known === undefined ? [] : targetsOf(known));
  // A dry run changes nothing, so it is not recorded.
  if (options.isDryRun) return run(targetsIn(await read()));
  const lock = await states.lock(job.name).catch((error: unknown) => {
    warn(`"holdfast replicate status" won't know of this run: ${messageOf(error)}`);
    return undefined;
  });
  // A state that cannot be written may still be read. If not, the warning above has the reason.
  if (lock === undefined) return run(targetsIn(await states.read(job.name).catch(() => undefined)));
  if (lock === "taken") throw new JobBusyError(job.name);
  try {
    const { clock } = ports;
    const before = await read();
    const targets = targetsIn(before);
    const keep = (known: KnownReplicationJob): Promise<void> =>
      states.write(withTargets(known, targets.all)).catch((error: unknown) => warn(messageOf(error)));
    if (before !== undefined && isElsewhere(job, before))
      warn(
        `the job "${job.name}" has replicated ${before.source} to ${before.target} so far: two jobs with one name may release what the other one holds`,
      );
    const arrivals = new Arrivals(begun(job, before, clock.wallMs()), targets, keep);
    await keep(arrivals.known);
    try {
      const report = await run(targets, (event, dataset) => {
        arrivals.note(event, dataset);
        options.onEvent(event, dataset);
      });
      targets.finished(report.datasets, report.isGood ? clock.wallMs() : undefined);
      await arrivals.written;
      await keep(ended(arrivals.known, report, clock.wallMs()));
      return report;
    } catch (error) {
      const failure = isError(error) ? error : new Error(String(error));
      await arrivals.written;
      await keep(ended(arrivals.known, failure, clock.wallMs()));
      throw error;
    }
  } finally {
    await lock.release();
  }
}

/**
 * Records the target and its received snapshots during the run, which may take days: other jobs must not destroy these snapshots at the
 * source. Snapshots that arrive during one write go into the next.
 */
class Arrivals {
  known: KnownReplicationJob;
  /** Resolves when all is written; never rejects. */
  written: Promise<void> = Promise.resolve();
  readonly #keep: (known: KnownReplicationJob) => Promise<void>;
  readonly #targets: ReplicationJobTargets;
  #isWaiting = false;
  #hasTarget = false;

  constructor(
    known: KnownReplicationJob,
    targets: ReplicationJobTargets,
    keep: (known: KnownReplicationJob) => Promise<void>,
  ) {
    this.known = known;
    this.#targets = targets;
    this.#keep = keep;
  }

  note(event: ReplicationEvent, dataset: string): void {
    if (!this.#hasTarget) this.#write();
    this.#hasTarget = true;
    if (event.type !== "finished" || event.outcome.newest === undefined || event.outcome.bytes === 0) return;
    const { arrived } = this.known;
    this.known = { ...this.known, arrived: { ...arrived, [dataset]: event.outcome.newest.guid } };
    this.#targets.arrived(dataset, event.outcome.newest.guid);
    this.#write();
  }

  #write(): void {
    if (this.#isWaiting) return;
    this.#isWaiting = true;
    this.written = this.written.then(() => {
      this.#isWaiting = false;
      return this.#keep(this.known);
    });
  }
}

/** The bases of the other jobs of this host. An unreadable state might name more, so the run then fails instead of pruning. */
async function needed(job: ReplicationJob, states: ReplicationJobStates): Promise<ReadonlySet<string>> {
  if (job.keepAtSource.length + job.keepAtTarget.length === 0) return new Set();
  return basesOf((await states.readAll()).filter((known) => known.job !== job.name));
}

/** The run itself reports a different target, if targets have an identity. */
function isElsewhere(job: ReplicationJob, before: KnownReplicationJob): boolean {
  const isUnidentified = before.targets?.at(-1)?.id === UNIDENTIFIED;
  return before.source !== job.source.text || (isUnidentified && before.target !== job.target.text);
}
