/*
 * `holdfast replicate`: runs jobs, once or repeatedly, and reports the result of each run.
 */
import { defer, HoldfastError } from "@holdfast/environment/internal";
import { nodeClock } from "@holdfast/platform-node";
import {
  checkJobName,
  openSide,
  readJob,
  recordRun,
  repeat,
  type ReplicationJob,
  ReplicationJobAlarm,
  type ReplicationJobPorts,
  type ReplicationJobReport,
  type ReplicationJobRunOptions,
  ReplicationJobStates,
  type ReplicationJobValues,
  stateFolder,
  targetMount,
} from "@holdfast/replication-jobs";
import { UsageError } from "@holdfast/text";
import { withEnding } from "../ending.ts";
import { ExitCode, exitCodeFor } from "../exit-codes.ts";
import { print, printError, printWarning } from "../output/output.ts";
import { showReplication } from "./replicate-progress.ts";
import { planLines, reportDocument, reportLines } from "./replicate-report.ts";

/** Settings common to all jobs. */
export interface RunSettings {
  readonly isDryRun: boolean;
  readonly isJson: boolean;
  readonly isQuiet: boolean;
}

/** The external dependencies of running jobs. */
export interface ReplicatePorts extends ReplicationJobPorts {
  readonly states: ReplicationJobStates;
}

/** Asks for a run at once. Node.js keeps SIGUSR1 for its debugger. */
const WAKE_SIGNAL = "SIGUSR2";

/** A run that could not begin, or was ended: the error of its job, with the job's name. */
export class JobFailedError extends HoldfastError {
  static override readonly name: string = "JobFailedError";

  constructor(job: string, cause: HoldfastError) {
    super(cause.code, cause.category, `${job}: ${cause.message}`, { ...cause.facts, job }, { cause });
  }
}

/** Runs the job that the command line describes. Resolves with the exit code. */
export function runReplicate(
  name: string | undefined,
  values: ReplicationJobValues,
  settings: RunSettings,
): Promise<number> {
  if (name !== undefined) checkJobName(name);
  const job = readJob(name, values, (field, problem, cause) => {
    const word = OPTIONS[field] ?? `--${field}`;
    return new UsageError(`${word}: ${problem}`, { cause });
  });
  return runJobs([job], settings);
}

/** The command-line names of fields whose option has a different name. */
const OPTIONS: Readonly<Record<string, string>> = {
  source: "the source",
  target: "the target",
  filter: "--only and --except",
  children: "--no-children",
  properties: "--property",
};

/**
 * Runs jobs in sequence. If any job repeats, runs all concurrently until a signal stops them. Resolves with the exit code.
 *
 * @throws the error that kept a single job from running.
 */
export function runJobs(
  jobs: readonly ReplicationJob[],
  settings: RunSettings,
  world: ReplicatePorts = {
    open: (address, options) =>
      openSide(address, { ...options, warn: (message) => printWarning(settings.isJson, message) }),
    clock: nodeClock,
    mountOf: targetMount,
    states: new ReplicationJobStates(stateFolder()),
  },
): Promise<number> {
  return withEnding((ending) => {
    const runner = new JobsRunner(settings, world, ending);
    const isRepeating = !settings.isDryRun && jobs.some(({ everyMs }) => everyMs !== undefined);
    return isRepeating ? runner.repeatAll(jobs) : runner.runEach(jobs);
  });
}

type RunWay = Pick<ReplicationJobRunOptions, "makesSnapshots" | "onSnapshots">;

class JobsRunner {
  /** False while jobs run concurrently. */
  #isAlone = true;
  readonly #settings: RunSettings;
  readonly #world: ReplicatePorts;
  readonly #ending: AbortSignal;

  constructor(settings: RunSettings, world: ReplicatePorts, ending: AbortSignal) {
    this.#settings = settings;
    this.#world = world;
    this.#ending = ending;
  }

  async runEach(jobs: readonly ReplicationJob[]): Promise<number> {
    let code: number = ExitCode.ok;
    for (const job of jobs) {
      try {
        const report = await this.#run(job, { makesSnapshots: true });
        if (!isAsWanted(report)) code ||= ExitCode.failure;
      } catch (error) {
        if (jobs.length === 1 || this.#ending.aborted)
          throw this.#ending.aborted ? this.#ending.reason : error;
        this.#tell(job, error);
        code ||= exitCodeFor(error);
      }
      if (this.#ending.aborted) throw this.#ending.reason;
    }
    return code;
  }

  /** Resolves with 0 after a signal, which is the normal way to stop a service. */
  async repeatAll(jobs: readonly ReplicationJob[]): Promise<number> {
    this.#isAlone = jobs.length === 1;
    const alarms = jobs.map(() => new ReplicationJobAlarm());
    const wake = (): void => {
      for (const alarm of alarms) alarm.wake();
    };
    process.on(WAKE_SIGNAL, wake);
    using _ = defer(() => process.off(WAKE_SIGNAL, wake));
    await Promise.all(
      jobs.map(async (job, index) => {
        const alarm = alarms[index] ?? new ReplicationJobAlarm();
        const { clock } = this.#world;
        const schedule = { everyMs: job.everyMs ?? Infinity, clock, signal: this.#ending };
        let hasSnapshots = false;
        await repeat(schedule, alarm, async (isRetry) => {
          // A lasting failure must not fill the source with snapshots.
          hasSnapshots &&= isRetry;
          const report = await this.#attempt(job, {
            makesSnapshots: !hasSnapshots,
            onSnapshots: () => void (hasSnapshots = true),
          });
          if ((report?.volume?.lacks.length ?? 0) > 0) return false;
          return report?.datasets.every(({ state }) => state !== "failed") ?? false;
        });
      }),
    );
    return ExitCode.ok;
  }

  /** Undefined if the run could not begin. */
  async #attempt(job: ReplicationJob, way: RunWay): Promise<ReplicationJobReport | undefined> {
    try {
      return await this.#run(job, way);
    } catch (error) {
      if (!this.#ending.aborted) this.#tell(job, error);
      return undefined;
    }
  }

  async #run(job: ReplicationJob, way: RunWay): Promise<ReplicationJobReport> {
    const { isDryRun, isJson, isQuiet } = this.#settings;
    const progress = showReplication({ isQuiet: isQuiet || isJson, isAlone: this.#isAlone });
    let report: ReplicationJobReport;
    try {
      report = await recordRun(job, this.#world, {
        isDryRun,
        ...way,
        signal: this.#ending,
        states: this.#world.states,
        onEvent: (event, dataset) => progress.show(event, dataset),
        warn: (message) => printWarning(isJson, message),
      });
    } finally {
      progress.stop();
    }
    for (const warning of report.warnings) printWarning(isJson, warning);
    if (isJson || !isQuiet || !isAsWanted(report))
      await print(
        isJson,
        reportDocument(job, report, isDryRun),
        isDryRun ? planLines(job, report) : reportLines(job, report),
      );
    return report;
  }

  #tell(job: ReplicationJob, error: unknown): void {
    printError(
      this.#settings.isJson,
      error instanceof HoldfastError ? new JobFailedError(job.name, error) : error,
    );
  }
}

/** In a dry run, a planned transfer counts as a success. */
function isAsWanted({ datasets, volume, failure }: ReplicationJobReport): boolean {
  if (volume !== undefined && volume.lacks.length > 0) return false;
  return failure === undefined && datasets.every(({ isGood, state }) => isGood || state === "planned");
}
