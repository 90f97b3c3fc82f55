/*
 * The state of each job between runs: when it last succeeded, and which snapshots are missing. Each job has its own file, so that jobs
 * do not overwrite each other. The file is replaced atomically, so a reader sees the state of one run.
 */
import { mkdir, readdir, readFile, stat, writeFile } from "node:fs/promises";
import { homedir, hostname } from "node:os";
import { isAbsolute, join } from "node:path";
import { hasCode, isError, OWNER_MODE, utf8 } from "@holdfast/environment/internal";
import { despiteHolds, isThere, rename, rm } from "@holdfast/host/internal";
import type { OutcomeState } from "@holdfast/replication";
import { FileError } from "@holdfast/text";
import { tryLockFile } from "@holdfast/volume-node";
import { basesOfTargets, type KnownTarget, UNIDENTIFIED } from "./job-targets.ts";
import type { ReplicationJob } from "./replication-job.ts";
import type { ReplicationJobReport } from "./run-job.ts";

/** A snapshot, for display. All times in this file are in milliseconds since 1970. */
export interface KnownSnapshot {
  readonly guid: string;
  readonly name: string;
  readonly createdMs: number;
}

/** The stored state of one dataset of a job. */
export interface KnownDataset {
  readonly source: string;
  readonly target: string;
  /** How the job's last run ended for this dataset. */
  readonly state: OutcomeState;
  readonly isGood: boolean;
  readonly reason?: string;
  /** When this dataset was last found in sync with its replica. */
  readonly succeededMs?: number;
  /** The newest snapshot that both sides have. */
  readonly newest?: KnownSnapshot;
  /** Snapshots that the target still lacked after the last run. */
  readonly missing?: {
    readonly count: number;
    readonly oldest: KnownSnapshot;
    readonly newest: KnownSnapshot;
  };
}

/** The stored state of a job. */
export interface KnownReplicationJob {
  /** Absent in the states of release 0.2, which have no `targets` and no `totals`. */
  readonly format?: typeof STATE_FORMAT;
  readonly job: string;
  readonly source: string;
  readonly target: string;
  /** When the last run began. */
  readonly startedMs: number;
  /** The process of a run that has not ended. */
  readonly runner?: { readonly host: string; readonly pid: number } | undefined;
  /** When the job's last run ended. Absent while that run is in progress, or if its process was killed. */
  readonly endedMs?: number;
  /** When a run last ended with all datasets in sync. */
  readonly succeededMs?: number;
  /** Why the last run could not begin or was ended, or how its hook failed. */
  readonly failure?: string;
  readonly datasets: readonly KnownDataset[];
  /** Data other than snapshots that a volume's replica still lacked after the last run. */
  readonly lacks?: readonly string[] | undefined;
  /** The replica's other differences from the source that the last run has reported. */
  readonly notes?: readonly string[] | undefined;
  /** The warnings of the last run. */
  readonly warnings?: readonly string[] | undefined;
  /** Guids of the newest snapshots that have arrived since `datasets` was written, by the names of their datasets at the source. */
  readonly arrived?: Readonly<Record<string, string>>;
  /** The job's targets, the least recently used first. */
  readonly targets?: readonly KnownTarget[];
  /** The sums over all runs that have ended. */
  readonly totals?: { readonly runsCount: number; readonly failuresCount: number; readonly bytes: number };
}

const STATE_FORMAT = 2;

/** The right to run a job: one process at a time has it. */
export interface ReplicationLock {
  release(): Promise<void>;
}

/** The folder of the job states: a system folder for root, otherwise the user's own. */
export function stateFolder(
  environment: NodeJS.ProcessEnv = process.env,
  userId: number | undefined = process.getuid?.(),
): string {
  // Relative paths don't count, says the XDG Base Directory Specification.
  const home = environment["XDG_STATE_HOME"];
  if (home !== undefined && isAbsolute(home)) return join(home, "holdfast/replication");
  return userId === 0
    ? "/var/lib/holdfast/replication"
    : join(homedir(), ".local/state/holdfast/replication");
}

/** Access to the stored states of the replication jobs in one folder. */
export class ReplicationJobStates {
  readonly #folder: string;
  /** The states last read, by path. A run asks again for each dataset that it prunes. */
  readonly #read: Map<string, { readonly writtenNs: bigint; readonly known: KnownReplicationJob }> =
    new Map();

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Locks a job; "taken" while another process runs it. @throws {@link FileError} if the folder can't be written to. */
  async lock(job: string): Promise<ReplicationLock | "taken"> {
    const path = join(this.#folder, `${job}.lock`);
    try {
      await mkdir(this.#folder, { recursive: true });
      // The lock file is created first, so that a failure to create it is reported with its reason, and not as "taken".
      await despiteHolds("opening", () => writeFile(path, "", { flag: "a", mode: OWNER_MODE }));
    } catch (cause) {
      throw new FileError("write", path, cause);
    }
    return (await tryLockFile(path, { isAbsent: false })) ?? "taken";
  }

  /** Undefined if the job has no state. @throws {@link FileError} if its state cannot be read. */
  async read(job: string): Promise<KnownReplicationJob | undefined> {
    const path = this.#pathOf(job);
    try {
      const { mtimeNs: writtenNs } = await stat(path, { bigint: true });
      const before = this.#read.get(path);
      if (before?.writtenNs === writtenNs) return before.known;
      const known: unknown = JSON.parse(await despiteHolds("opening", () => readFile(path, "utf8")));
      if (isKnownJob(known)) {
        this.#read.set(path, { writtenNs, known });
        return known;
      }
    } catch (cause) {
      if (hasCode(cause, "ENOENT")) return undefined;
      throw new FileError("read", path, cause);
    }
    throw new FileError(
      "read",
      path,
      "it is not a job state file: remove it, and the next run writes a new one",
    );
  }

  /** All jobs that have a state, sorted by name. */
  async readAll(): Promise<readonly KnownReplicationJob[]> {
    let names: readonly string[];
    try {
      names = await readdir(this.#folder);
    } catch (cause) {
      if (hasCode(cause, "ENOENT")) return [];
      throw new FileError("read", this.#folder, cause);
    }
    const jobs = names.filter((name) => name.endsWith(SUFFIX)).map((name) => name.slice(0, -SUFFIX.length));
    const known = await Promise.all(jobs.toSorted().map((job) => this.read(job)));
    return known.filter((job) => job !== undefined);
  }

  async write(known: KnownReplicationJob): Promise<void> {
    const path = this.#pathOf(known.job);
    // Only the process that has locked the job writes, so one temporary name is enough.
    const draft = `${path}.new`;
    try {
      const text = `${JSON.stringify(known)}\n`;
      await despiteHolds("opening", () =>
        writeFile(draft, utf8.encode(text), { flush: true, mode: OWNER_MODE }),
      );
      await rename(draft, path);
    } catch (cause) {
      await rm(draft, { force: true });
      throw new FileError("write", path, cause);
    }
  }

  #pathOf(job: string): string {
    return join(this.#folder, `${job}${SUFFIX}`);
  }
}

const SUFFIX = ".json";

/** Guids of the bases of these jobs' next transfers. */
export function basesOf(jobs: readonly KnownReplicationJob[]): ReadonlySet<string> {
  return new Set(jobs.flatMap((known) => basesOfTargets(targetsOf(known))));
}

/** The targets of a job. A state of release 0.2 describes one target, whose cursor has the name of the job. */
export function targetsOf({
  job,
  target,
  succeededMs,
  datasets,
  arrived,
  targets,
}: KnownReplicationJob): readonly KnownTarget[] {
  if (targets !== undefined) return targets;
  const newest = datasets.flatMap(({ source, newest: base }) =>
    base === undefined ? [] : [[source, base.guid] as const],
  );
  const bases = { ...Object.fromEntries(newest), ...arrived };
  return [{ id: UNIDENTIFIED, cursor: job, place: target, bases, succeededMs, standing: "accepted" }];
}

/** Returns a job's state with its list of targets replaced. */
export function withTargets(
  known: KnownReplicationJob,
  targets: readonly KnownTarget[],
): KnownReplicationJob {
  return { ...known, format: STATE_FORMAT, targets };
}

/** The state at the start of a run. The previous results stay until the run ends. */
export function begun(
  job: ReplicationJob,
  before: KnownReplicationJob | undefined,
  nowMs: number,
): KnownReplicationJob {
  const { succeededMs, datasets = [], arrived, totals } = before ?? {};
  return {
    job: job.name,
    source: job.source.text,
    target: job.target.text,
    startedMs: nowMs,
    runner: { host: hostname(), pid: process.pid },
    lacks: before?.lacks,
    notes: before?.notes,
    warnings: before?.warnings,
    ...(succeededMs === undefined ? {} : { succeededMs }),
    datasets,
    ...(arrived === undefined ? {} : { arrived }),
    ...(totals === undefined ? {} : { totals }),
  };
}

/** True if the process of the last run is known to have died before the run ended. */
export function wasKilled({ runner }: KnownReplicationJob): boolean {
  return runner?.host === hostname() && !isThere(runner.pid);
}

/** The state after a run, from its report or its error. */
export function ended(
  { runner: _runner, ...known }: KnownReplicationJob,
  result: ReplicationJobReport | Error,
  nowMs: number,
): KnownReplicationJob {
  const { runsCount = 0, failuresCount = 0, bytes = 0 } = known.totals ?? {};
  const totals = {
    runsCount: runsCount + 1,
    failuresCount: failuresCount + (isError(result) || !result.isGood ? 1 : 0),
    bytes: bytes + (isError(result) ? 0 : result.bytes),
  };
  if (isError(result)) return { ...known, endedMs: nowMs, failure: result.message, totals };
  const before = new Map(known.datasets.map((dataset) => [dataset.source, dataset]));
  const { arrived: _, ...lasting } = known;
  return {
    ...lasting,
    endedMs: nowMs,
    totals,
    ...(result.failure === undefined ? {} : { failure: result.failure }),
    lacks: result.volume?.lacks.concat(result.volume.missingObjects ?? []),
    notes: result.volume?.notes,
    warnings: result.warnings.length === 0 ? undefined : result.warnings,
    ...(result.isGood ? { succeededMs: nowMs } : {}),
    datasets: result.datasets.map(({ source, target, state, isGood, reason, newest, missing }) => {
      const succeededMs = isGood ? nowMs : before.get(source)?.succeededMs;
      const [oldest, last] = [missing[0], missing.at(-1)];
      return {
        source,
        target,
        state,
        isGood,
        ...(reason === undefined ? {} : { reason }),
        ...(succeededMs === undefined ? {} : { succeededMs }),
        ...(newest === undefined ? {} : { newest: toKnown(newest) }),
        ...(oldest === undefined || last === undefined
          ? {}
          : { missing: { count: missing.length, oldest: toKnown(oldest), newest: toKnown(last) } }),
      };
    }),
  };
}

function toKnown({ guid, name, createdMs }: KnownSnapshot): KnownSnapshot {
  return { guid, name, createdMs };
}

function isKnownJob(value: unknown): value is KnownReplicationJob {
  if (typeof value !== "object" || value === null) return false;
  const { job, startedMs, datasets, targets = [] } = value as Partial<KnownReplicationJob>;
  const hasTargets = Array.isArray(targets) && targets.every(isKnownTarget);
  return typeof job === "string" && typeof startedMs === "number" && Array.isArray(datasets) && hasTargets;
}

function isKnownTarget(value: unknown): boolean {
  const { id, cursor, place, bases } = (value ?? {}) as Partial<KnownTarget>;
  return [id, cursor, place].every((text) => typeof text === "string") && typeof (bases ?? 0) === "object";
}
