/*
 * One run of a job: makes snapshots if configured, replicates, and prunes each dataset once it has arrived.
 */
import {
  type Clock,
  type DatasetReceiver,
  type DatasetSender,
  type DatasetState,
  type DatasetVersion,
  isError,
  Mutex,
  suggestedCommand,
  type TransferStep,
} from "@holdfast/environment";
import { COPY_MARK, type CopyMark, endsWithin, hasCode, messageOf } from "@holdfast/environment/internal";
import {
  type DatasetOutcome,
  keepUnfinishedAt,
  type OutcomeState,
  type PatienceOptions,
  replicate,
  type ReplicationEvent,
  type ReplicationReport,
  restorableGuids,
  restoreWords,
  snapshotsOf,
  type VolumeOutcome,
  withPatience,
} from "@holdfast/replication/internal";
import { NotFoundError, UsageError, warningText } from "@holdfast/text";
import { SNAPSHOTS_MAX } from "@holdfast/item-store/internal";
import { chooseDatasets, type DatasetChoice } from "./dataset-rules.ts";
import { ReplicationJobTargets, type SideListings } from "./job-targets.ts";
import { jobWords } from "./job-words.ts";
import { readKeyFile } from "../sides/key-file.ts";
import type { SideOptions } from "../sides/open-side.ts";
import { foreseePruning, pruneDataset, type Pruner, type SidePruning } from "./prune-dataset.ts";
import { copyingPresent, isCopySnapshot, keepingOneCopy, ONLY_READING } from "./present-state.ts";
import { renamingWarnings } from "./renamed-copies.ts";
import { replicaNotes } from "./replica-notes.ts";
import { type SideAddress, targetWithin } from "../sides/side-address.ts";
import { DEFAULT_SNAPSHOT_PREFIX, type ReplicationJob, snapshotName } from "./replication-job.ts";
import { takeSnapshots } from "./take-snapshots.ts";
import { whichCopy } from "./target-copies.ts";
import type { TargetMount } from "../sides/target-mount.ts";
import { identifyTarget, listDatasets, removeForgotten } from "./target-run.ts";
import { unlessStopped } from "./unless-stopped.ts";
import {
  checkSelection,
  createTarget,
  growTarget,
  missingPlace,
  objectWarnings,
  opennessWarning,
  pairVolumes,
  type RunVolumes,
  sweepTarget,
} from "./volume-run.ts";
import { watchListing, type WatchedListing } from "./watched-listing.ts";
import { recordBackup } from "./record-backup.ts";
import { destroyReplaced, type ListedRun, setReplacedAside } from "./replaced-replicas.ts";
import { isMomentLost, MOMENT_ATTEMPTS_MAX, type RunMoment } from "./whole-moment.ts";

/** A side that can send and receive. */
export type Side = DatasetSender & DatasetReceiver;

/** The external dependencies of a run. */
export interface ReplicationJobPorts {
  readonly open: (address: SideAddress, options: SideOptions) => Promise<Side>;
  readonly clock: Clock;
  readonly mountOf?: (address: SideAddress) => Promise<TargetMount | undefined>;
}

/** How to run a job this time. */
export interface ReplicationJobRunOptions {
  /** Receives warnings as they occur. */
  readonly warn?: (message: string) => void;
  /** Plans only, and changes nothing. */
  readonly isDryRun: boolean;
  /**
   * Whether this run takes the job's snapshots before it sends. If false, they have just been taken, and the run only
   * sends them.
   */
  readonly makesSnapshots: boolean;
  /** Called when the run has made its snapshots. It may still fail afterwards. */
  readonly onSnapshots?: () => void;
  readonly signal: AbortSignal;
  /** Returns the guids of snapshots that other jobs need now. They are never destroyed. */
  readonly neededGuids?: () => Promise<ReadonlySet<string>>;
  /** The targets that the job has had. The run adds what it learns. */
  readonly targets?: ReplicationJobTargets;
  /** Receives each event, with the name of its dataset. */
  readonly onEvent: (event: ReplicationEvent, dataset: string) => void;
}

/** How a run ended for one dataset. */
export interface DatasetResult {
  /** Names, as each side calls the dataset. */
  readonly source: string;
  readonly target: string;
  readonly state: OutcomeState;
  /** True if the target has all that it should have, and nothing else went wrong. */
  readonly isGood: boolean;
  readonly snapshotsCount: number;
  readonly bytes: number;
  /** In a dry run, the estimated bytes to send. Undefined if there is no estimate. */
  readonly expectedBytes?: number;
  readonly reason?: string;
  /** The newest snapshot that both sides have. */
  readonly newest?: DatasetVersion;
  /** Snapshots that the target still lacks, oldest first. */
  readonly missing: readonly DatasetVersion[];
  readonly prunings: readonly SidePruning[];
  readonly omittedObjects?: DatasetOutcome["omittedObjects"];
}

/** How a run ended. */
export interface ReplicationJobReport {
  readonly datasets: readonly DatasetResult[];
  /** True if all datasets are good, and there is no `failure`. */
  readonly isGood: boolean;
  /** A failure that concerns no single dataset, such as that of the after-snapshot hook. */
  readonly failure?: string;
  /** The snapshots that were made first, or would have been. */
  readonly snapshot?: string;
  readonly bytes: number;
  readonly durationMs: number;
  /** Problems that did not make the run fail. */
  readonly warnings: readonly string[];
  /** The volume that was made as the target, or would have been. */
  readonly created?: { readonly url: string; readonly sizeBytes: number };
  /**
   * The outcome for a target volume as a whole, with what it still lacks. Present only for a real run between two
   * volumes. If anything is lacking, the run has not succeeded.
   */
  readonly volume?: Omit<VolumeOutcome, "deletedObjects" | "discards">;
  /** In a dry run that would copy stores: the objects that would be sent. */
  readonly plannedObjectsCount?: number;
}

/** Default limit on the time without progress, in milliseconds. */
const STALL_MS = 300_000;

/** Time limit for closing a side, in milliseconds. The result of closing does not matter. */
const CLOSE_MS = 5000;

/** Identity of a snapshot that exists only in a dry run. */
const FORESEEN_GUID = "foreseen";

/** Identity of a target that exists only in a dry run. */
const FORESEEN_TARGET = "ID";

const GOOD: ReadonlySet<OutcomeState> = new Set(["in-sync", "replicated", "nothing-to-send"]);

/**
 * Runs a job once. It makes its snapshots even if the target is away.
 *
 * @throws if the run cannot begin: a side is unreachable, or the datasets do not fit the rules.
 */
export async function runJob(
  job: ReplicationJob,
  ports: ReplicationJobPorts,
  options: ReplicationJobRunOptions,
): Promise<ReplicationJobReport> {
  const { signal } = options;
  const { keyFile, sshProgram, remoteCommand, listen } = job.reach;
  const patience = { clock: ports.clock, stallMs: job.stallMs ?? STALL_MS, signal };
  const log = { warn: (facts: object, message: string): void => options.warn?.(warningText(facts, message)) };
  const reach = {
    // Read for each run, so that a replaced key takes effect in the next run.
    ...given("key", keyFile === undefined ? undefined : await readKeyFile(keyFile, { log })),
    ...given("sshProgram", sshProgram),
    ...given("remoteCommand", remoteCommand),
    ...given("listen", listen),
  };
  const openings = await Promise.allSettled(
    (["source", "target"] as const).map((role) =>
      withPatience(patience, `the answer of ${job[role].text}`, (end) =>
        ports.open(job[role].address, { ...reach, settings: job.settings[role], signal: end }),
      ),
    ),
  );
  const sides = openings.flatMap((opening) => (opening.status === "fulfilled" ? [opening.value] : []));
  try {
    signal.throwIfAborted();
    const [first, second] = openings as [PromiseSettledResult<Side>, PromiseSettledResult<Side>];
    const source = openedSide(first);
    // A volume is opened lazily, so the source is opened here by a first call. Otherwise its failure would be mistaken
    // for a failure of the target.
    await withPatience(
      patience,
      `the answer of ${source.nameOf("")}`,
      async (end) => await source.volume?.describe(end),
    );
    let run: JobRun;
    let found: FoundTarget;
    try {
      const target = openedSide(second);
      const volumes = await pairVolumes(job, { source, target }, patience);
      const openness = volumes && opennessWarning(volumes);
      if (openness !== undefined) options.warn?.(openness);
      run = new JobRun(job, patience, options, { source, target: volumes?.target.side ?? target, volumes });
      found = await run.findTarget(await ports.mountOf?.(job.target.address));
    } catch (error) {
      if (!isMistake(error) && !signal.aborted) await snapshotAlone(job, { source, patience }, options);
      throw error;
    }
    return await run.run(found);
  } finally {
    await closeAll(sides, ports.clock);
  }
}

interface FoundTarget {
  /** The id of the target. Undefined if the target's volume or pool does not exist. */
  readonly id: string | undefined;
  readonly mount: TargetMount | undefined;
}

function openedSide(opening: PromiseSettledResult<Side>): Side {
  if (opening.status === "rejected") throw opening.reason;
  return opening.value;
}

/** True if the job names a wrong target, which waiting would not fix. */
function isMistake(error: unknown): boolean {
  if (error instanceof UsageError || error instanceof NotFoundError) return true;
  if (!isError(error)) return false;
  const code: unknown = Reflect.get(error, "code");
  // A failure to open the device is a mistake in the job only if no system error caused it. With such a cause, the
  // device may just be unreachable for now.
  return code === "ERR_HOLDFAST_DEVICE_OPEN" ? !isError(error.cause) : code === "ERR_HOLDFAST_NOT_A_VOLUME";
}

/**
 * Takes the source's snapshots although the job's target is unavailable. The run fails with the target's error anyway,
 * so a failure here is only a warning.
 */
async function snapshotAlone(
  job: ReplicationJob,
  { source, patience }: Omit<RunMoment, "name">,
  { isDryRun, makesSnapshots, neededGuids, targets, onSnapshots, warn = () => {} }: ReplicationJobRunOptions,
): Promise<void> {
  if (job.snapshotPrefix === undefined || !makesSnapshots || isDryRun) return;
  const choice = chooseDatasets(job.rules, source);
  const copies = targetWithin(job.source.address, job.target.address);
  const failure = await takeSnapshots({
    job,
    source,
    target: undefined,
    patience,
    name: snapshotName(job.snapshotPrefix, patience.clock.wallMs()),
    neededGuids: neededGuids ?? (async () => new Set()),
    awaitedGuids: targets?.awaitedGuids ?? new Set(),
    isSent: (path) =>
      !isWithin(path, copies) && choice.isIncluded(path) && choice.targetOf(path) !== undefined,
    warn,
    report: warn,
    onRefused: (path, reason) => warn(`${source.nameOf(path)}: ${reason}`),
    onTaken: onSnapshots,
  }).catch((error: unknown) => `the snapshots of ${job.source.text} failed too: ${messageOf(error)}`);
  if (failure !== undefined) warn(failure);
}

function isWithin(path: string, root: string | undefined): boolean {
  return root !== undefined && `${path}/`.startsWith(`${root}/`);
}

class JobRun {
  #job: ReplicationJob;
  readonly #clock: Clock;
  readonly #patience: PatienceOptions;
  readonly #options: ReplicationJobRunOptions;
  /** The name of the snapshots that this run takes before it sends. */
  #snapshot: string | undefined;
  readonly #volumes: RunVolumes | undefined;
  readonly #source: WatchedListing<Side>;
  readonly #target: WatchedListing<Side>;
  readonly #choice: DatasetChoice;
  readonly #targets: ReplicationJobTargets;
  /** If the target lies within the source's own tree of datasets: its path there. */
  readonly #copies: string | undefined;
  readonly #prunings: Map<string, Promise<readonly SidePruning[] | Error>> = new Map();
  /** The target's paths whose replicas were renamed, to make room for datasets that were created again at the source. */
  readonly #replaced: Set<string> = new Set();
  /** By path, why a dataset has got no snapshot. */
  readonly #refusals: Map<string, string> = new Map();
  readonly #warnings: string[] = [];
  readonly #pruningMutex: Mutex = new Mutex();

  constructor(
    job: ReplicationJob,
    patience: PatienceOptions,
    options: ReplicationJobRunOptions,
    {
      source,
      target,
      volumes,
    }: { readonly source: Side; readonly target: Side; readonly volumes: RunVolumes | undefined },
  ) {
    this.#job = job;
    const { clock } = patience;
    this.#clock = clock;
    this.#patience = patience;
    this.#options = options;
    this.#source = watchListing(source, (state) => (options.isDryRun ? this.#withForeseen(state) : state));
    this.#target = watchListing(target);
    keepUnfinishedAt(job.source, this.#source.endpoint);
    keepUnfinishedAt(job.target, this.#target.endpoint);
    this.#choice = chooseDatasets(job.rules, source, target);
    this.#targets = options.targets ?? new ReplicationJobTargets(job, []);
    this.#volumes = volumes;
    this.#copies = volumes?.copies ?? targetWithin(job.source.address, job.target.address);
  }

  /**
   * Identifies the job's target, and checks that its disk is present.
   *
   * @throws if the target does not answer, or its disk is missing.
   */
  async findTarget(mount: TargetMount | undefined): Promise<FoundTarget> {
    const id = await identifyTarget(this.#job.name, this.#target.endpoint, this.#patience);
    this.#targets.checkMounted(id, mount);
    this.#targets.checkFolder(this.#volumes && missingPlace(this.#job, this.#volumes));
    return { id, mount };
  }

  async run({ id, mount }: FoundTarget): Promise<ReplicationJobReport> {
    const { isDryRun, signal } = this.#options;
    const startedMs = this.#clock.now();
    if (this.#volumes !== undefined && this.#job.isSilentOnSnapshots)
      this.#job = copyingPresent(this.#job, await this.#chosenDatasets());
    const { snapshotPrefix } = this.#job;
    if (snapshotPrefix !== undefined && this.#options.makesSnapshots)
      this.#snapshot = snapshotName(snapshotPrefix, this.#clock.wallMs());
    const created = await this.#prepareVolumes();
    await this.#meetTarget(created === undefined ? id : await this.#createdId(), mount);
    const met = this.#targets.current;
    const { report, failure } = await this.#sendMoment();
    const snapshot = this.#snapshot;
    if (this.#volumes !== undefined && !isDryRun) this.#pruneReplicas(report);
    const { bytes, warnings: ofSides = [] } = report;
    const outcomes = report.outcomes.map((outcome) => this.#withRefusal(outcome));
    // It is normal that a parent dataset has nothing to send. But if no dataset has anything, there is no backup, and
    // the run is not good.
    const isEmpty = outcomes.every(({ state }) => state === "nothing-to-send");
    const datasets: DatasetResult[] = [];
    for (const outcome of outcomes) {
      const { reason, ...result } = await this.#resultOf(outcome);
      if (isEmpty) datasets.push({ ...result, ...given("reason", reason), isGood: false });
      else
        datasets.push({ ...result, ...given("reason", this.#isPlaceholder(outcome) ? undefined : reason) });
    }
    const isGood =
      failure === undefined &&
      datasets.every((dataset) => dataset.isGood) &&
      (report.volume?.lacks.length ?? 0) === 0;
    if (isGood && this.#volumes !== undefined && !isDryRun) {
      const prunings = datasets.flatMap((dataset) => dataset.prunings);
      await unlessStopped(signal, () => destroyReplaced(this.#listed, prunings));
      const run = { job: this.#job, report, sources: this.#source.states };
      this.#warnings.push(...(await recordBackup(this.#volumes, run, this.#patience)));
    }
    const { warnings, ...objects } = await this.#finishVolumes(report, datasets);
    const sent = { source: this.#source, target: this.#target, outcomes, patience: this.#patience };
    this.#warnings.push(...(await renamingWarnings(sent)));
    const left = isDryRun ? [] : await removeForgotten(this.#targets, this.#source, this.#patience);
    return {
      ...given("created", created),
      ...objects,
      ...given("plannedObjectsCount", report.plannedObjectsCount),
      datasets,
      isGood,
      ...given("failure", failure),
      ...(snapshot === undefined ? {} : { snapshot }),
      bytes,
      durationMs: this.#clock.now() - startedMs,
      warnings: this.#choice
        .unusedRules()
        .map(
          (rule) =>
            `the rule "${rule}" matches no dataset of ${this.#job.source.text}: is it the whole name?`,
        )
        .concat(this.#lostCopies(outcomes, met?.bases ?? {}), this.#warnings, ofSides, warnings, left),
    };
  }

  /** Takes the snapshots and sends them, and again if a dataset is destroyed in between. */
  async #sendMoment(): Promise<{ readonly report: ReplicationReport; readonly failure: string | undefined }> {
    const { isDryRun, signal } = this.#options;
    let bytes = 0;
    for (let attempt = 1; ; attempt += 1) {
      const moment =
        this.#snapshot === undefined || isDryRun
          ? undefined
          : { source: this.#source.endpoint, name: this.#snapshot, patience: this.#patience };
      const failure = moment && (await this.#makeSnapshots(moment));
      if (this.#volumes !== undefined && !isDryRun) {
        if (moment === undefined) await this.#chosenDatasets();
        await listDatasets(this.#target.endpoint, "target", this.#patience);
        for (const path of await setReplacedAside(this.#listed)) this.#replaced.add(path);
        this.#source.reuse();
      }
      const sent = await this.#send();
      const report = { ...sent, bytes: (bytes += sent.bytes) };
      const mayBeLost =
        moment !== undefined && failure !== ONLY_READING && this.#volumes !== undefined && !signal.aborted;
      if (!mayBeLost || !(await isMomentLost(moment, this.#source.states, report.outcomes)))
        return { report, failure };
      if (attempt === MOMENT_ATTEMPTS_MAX || failure !== undefined)
        return {
          report: { ...report, isInSync: false },
          failure:
            failure ??
            `in each of ${attempt} attempts, a dataset was destroyed before it was sent: leave short-lived datasets out with --except`,
        };
      // The next attempt finds all else again.
      this.#warnings.push(...(report.volume?.discards ?? []));
      await Promise.all(this.#prunings.values());
      this.#prunings.clear();
      this.#snapshot = snapshotName(
        this.#job.snapshotPrefix ?? DEFAULT_SNAPSHOT_PREFIX,
        this.#clock.wallMs(),
      );
    }
  }

  async #send(): Promise<ReplicationReport> {
    const { isDryRun, signal, onEvent } = this.#options;
    const run = replicate({
      source: this.#source.endpoint,
      target: this.#target.endpoint,
      job: this.#targets.current?.cursor ?? this.#job.name,
      clock: this.#clock,
      isIncluded: (path) => this.#isIncluded(path),
      targetOf: (path) => this.#choice.targetOf(path),
      ...(this.#job.snapshots && { isChosen: (version: DatasetVersion) => this.#isChosen(version) }),
      initial: this.#job.initial,
      intermediate: this.#job.isNewestOnly ? "none" : "all",
      skipsTakenObjects: this.#job.skipsTakenObjects,
      skippedStores: this.#job.skippedStores,
      skipsMissingObjects: this.#job.skipsMissingObjects,
      allowsMixed: this.#job.allowsMixed,
      commandWords: jobWords(this.#job),
      snapshotRemedy: "make one, or let --snapshot make them",
      dryRun: isDryRun,
      signal,
      ...given("concurrency", this.#job.concurrency),
      ...given("attempts", this.#job.attempts),
      stallMs: this.#patience.stallMs,
      ...given("bytesPerSecond", this.#job.bytesPerSecond),
    });
    // If the replication fails, the loop over its events below throws the same error, so this rejection can be ignored.
    run.result.catch(() => {});
    const early =
      this.#volumes === undefined
        ? this.#pruner
        : { ...this.#pruner, job: { ...this.#job, keepAtTarget: [] } };
    for await (const event of run) {
      onEvent(event, this.#source.endpoint.nameOf(event.path));
      if (event.type === "finished" && !isDryRun && GOOD.has(event.outcome.state))
        this.#prune(event.outcome, early);
    }
    return await run.result;
  }

  get #listed(): ListedRun {
    const sources = [...this.#source.states].flatMap(([path, state]) => {
      const targetPath = this.#isIncluded(path) ? this.#choice.targetOf(path) : undefined;
      return targetPath === undefined ? [] : [[targetPath, state] as const];
    });
    return {
      job: this.#job,
      target: this.#target.endpoint,
      sources: new Map(sources),
      targets: this.#target.states,
      patience: this.#patience,
      warn: (message) => this.#warnings.push(message),
    };
  }

  async #createdId(): Promise<string | undefined> {
    return this.#options.isDryRun
      ? FORESEEN_TARGET
      : identifyTarget(this.#job.name, this.#target.endpoint, this.#patience);
  }

  /**
   * Identifies the target among those that the job has had, and passes on any warning. Without an `id` there is no
   * target, and the run itself reports the reason.
   */
  async #meetTarget(id: string | undefined, mount: TargetMount | undefined): Promise<void> {
    if (id === undefined) return;
    const look = async (): Promise<SideListings> => ({
      source: await this.#chosenDatasets(),
      target: await listDatasets(this.#target.endpoint, "target", this.#patience),
    });
    const found = this.#volumes === undefined ? { id } : await whichCopy(id, this.#targets.all, look);
    const warning = await this.#targets.meet({ ...found, mountPoint: mount?.point }, look);
    if (warning !== undefined) this.#options.warn?.(warning);
  }

  /**
   * Returns warnings for the datasets that had to be sent in full, although this same target once had a copy of them.
   */
  #lostCopies(
    outcomes: readonly DatasetOutcome[],
    bases: Readonly<Record<string, string>>,
  ): readonly string[] {
    const setAside = new Set(
      [...this.#target.states.values()]
        .filter(({ path }) => path.includes(".old"))
        .flatMap(({ versions }) => versions.map(({ guid }) => guid)),
    );
    const lost = outcomes.filter(
      ({ path, targetPath, snapshotsCount }) =>
        snapshotsCount > 0 &&
        !this.#replaced.has(targetPath) &&
        Object.hasOwn(bases, this.#source.endpoint.nameOf(path)) &&
        !setAside.has(bases[this.#source.endpoint.nameOf(path)] ?? "") &&
        this.#target.states.get(targetPath)?.versions.some(({ kind }) => kind === "snapshot") !== true,
    );
    const [first] = lost;
    if (first === undefined) return [];
    const more = lost.length === 1 ? "" : ` and ${lost.length - 1} more`;
    return [
      `the earlier copy in ${this.#target.endpoint.nameOf(first.targetPath)}${more} is gone with its snapshots: the job starts a new copy there`,
    ];
  }

  /** Makes a first run work without preparation: creates a missing target, and grows a small one. */
  async #prepareVolumes(): Promise<ReplicationJobReport["created"]> {
    const volumes = this.#volumes;
    if (volumes === undefined) return undefined;
    if (this.#job.snapshots !== undefined) checkSelection(this.#job, await this.#chosenDatasets());
    const warning = this.#options.isDryRun ? undefined : await growTarget(volumes, this.#patience);
    if (warning !== undefined) this.#options.warn?.(warning);
    if (volumes.target.identity !== undefined || this.#job.initial === "none") return undefined;
    if (!this.#options.isDryRun) await createTarget(volumes, this.#patience, await this.#firstMark(volumes));
    return { url: volumes.target.url, sizeBytes: volumes.source.sizeBytes };
  }

  /**
   * The metadata (`CopyMark`) that marks the dataset `main` of a new target volume as a copy. Undefined unless the run
   * replicates the source's `main` into it.
   */
  async #firstMark({ target }: RunVolumes): Promise<CopyMark | undefined> {
    const main = await withPatience(this.#patience, "the source's answer", (end) =>
      this.#source.endpoint.dataset("main", end),
    );
    if (
      main === undefined ||
      target.root !== "" ||
      !this.#isIncluded("main") ||
      this.#choice.targetOf("main") !== "main"
    )
      return undefined;
    if (main.isReplica === true || (main.isPlaceholder && COPY_MARK in (main.settings?.user ?? {})))
      return { isUnfinished: true, restore: restoreWords(jobWords(this.#job)) };
    const hasSnapshot = main.versions.some(
      (version) => version.kind === "snapshot" && this.#isChosen(version),
    );
    return hasSnapshot || this.#snapshot !== undefined ? { isUnfinished: true } : undefined;
  }

  /**
   * Ends a run between two volumes: frees the target's objects that are no longer needed, and reports what the target
   * still lacks apart from snapshots.
   */
  async #finishVolumes(
    { outcomes, volume }: ReplicationReport,
    datasets: readonly DatasetResult[],
  ): Promise<Pick<ReplicationJobReport, "warnings" | "volume">> {
    const volumes = this.#volumes;
    if (volumes === undefined || volume === undefined) return { warnings: [] };
    const { deletedObjects, discards: _discards, ...told } = volume;
    const isGood = datasets.every((dataset) => dataset.isGood);
    const prunings = datasets.flatMap((dataset) => dataset.prunings).filter(({ side }) => side === "target");
    const pruned = prunings.flatMap(({ decisions }) => decisions.filter(({ isKept }) => !isKept));
    // Snapshots of the present state go without a rule of the user. So they free no object while the target keeps a history.
    const hasHistory = [...this.#target.states.values()].some((state) =>
      snapshotsOf(state).some(({ name }) => !isCopySnapshot(name)),
    );
    const hasPruned = pruned.some(({ snapshot }) => !hasHistory || !isCopySnapshot(snapshot.name));
    // Objects are freed at the target only if the comparison of the stores has not failed, because a failed one does
    // not prove that the source has deleted any object.
    const isCompared = deletedObjects !== undefined || volume.lacks.length === 0;
    if (isGood && hasPruned && isCompared)
      await unlessStopped(this.#options.signal, () => sweepTarget(volumes, deletedObjects, this.#patience));
    const warnings = [...objectWarnings(volumes, outcomes), ...volume.warnings];
    const notes = replicaNotes(volumes, {
      outcomes,
      sources: this.#source.states,
      targets: this.#target.states,
    });
    return { warnings, volume: { ...told, warnings, notes: [...notes, ...volume.notes] } };
  }

  async #chosenDatasets(): Promise<readonly DatasetState[]> {
    return (await listDatasets(this.#source.endpoint, "source", this.#patience)).filter(
      ({ path, isPlaceholder }) => !isPlaceholder && this.#isSent(path),
    );
  }

  #isSent(path: string): boolean {
    return this.#isIncluded(path) && this.#choice.targetOf(path) !== undefined;
  }

  #makeSnapshots(moment: RunMoment): Promise<string | undefined> {
    return takeSnapshots({
      ...this.#pruner,
      ...moment,
      isSent: (path) => this.#isSent(path),
      warn: (message) => this.#options.warn?.(message),
      report: (message) => this.#warnings.push(message),
      onRefused: (path, reason) => this.#refusals.set(path, reason),
      onTaken: this.#options.onSnapshots,
    }).catch((error: unknown) => {
      if (!this.#job.isSilentOnSnapshots || !hasCode(error, "ERR_HOLDFAST_REPLICATION_FORBIDDEN"))
        throw error;
      // The source's own snapshots are still sent.
      this.#snapshot = undefined;
      return ONLY_READING;
    });
  }

  /**
   * Marks a dataset as failed if this run could not take its snapshot. The target then has no current copy of it, even
   * if the older snapshots have arrived.
   */
  #withRefusal(outcome: DatasetOutcome): DatasetOutcome {
    const reason = this.#refusals.get(outcome.path);
    if (reason === undefined) return outcome;
    return GOOD.has(outcome.state)
      ? { ...outcome, state: "failed", reason }
      : { ...outcome, reason: `${reason}; ${outcome.reason}` };
  }

  /** In a dry run: a dataset with the snapshot that would be made of it. */
  #withForeseen(state: DatasetState): DatasetState {
    if (this.#snapshot === undefined || state.isPlaceholder || state.isReplica === true) return state;
    const order =
      state.versions.reduce((last, version) => (version.order > last ? version.order : last), 0n) + 1n;
    const made: DatasetVersion = {
      kind: "snapshot",
      guid: FORESEEN_GUID,
      order,
      name: this.#snapshot,
      createdMs: this.#clock.wallMs(),
    };
    return { ...state, versions: [...state.versions, made] };
  }

  /**
   * Prunes the snapshots of a target volume, after all datasets were sent. The last set of snapshots that covers all
   * datasets stays, unless this run has brought a newer one.
   */
  #pruneReplicas({ outcomes, isInSync }: ReplicationReport): void {
    if (this.#options.signal.aborted) return;
    const kept = isInSync ? [] : restorableGuids([...this.#target.states.values()]);
    const pruner = {
      ...this.#pruner,
      job: { ...this.#job, keepAtSource: [] },
      restorableGuids: new Set(kept),
    };
    // A replica that has the maximum number of snapshots can receive no further one until it is pruned.
    const isAtLimit = ({ state, targetPath, snapshotsCount }: DatasetOutcome): boolean => {
      const replica = this.#target.states.get(targetPath);
      return (
        state === "failed" &&
        replica?.isReplica === true &&
        snapshotsOf(replica).length + snapshotsCount >= SNAPSHOTS_MAX
      );
    };
    for (const outcome of outcomes)
      if (GOOD.has(outcome.state) || isAtLimit(outcome)) this.#prune(outcome, pruner);
    // The snapshots by which other jobs copy the present state are sent like all others, and no rule of this job prunes them.
    if (this.#job.snapshots !== undefined || isCopySnapshot(this.#snapshot ?? "")) return;
    const ofCopies = { ...pruner, job: { ...keepingOneCopy(this.#job), keepAtSource: [] } };
    for (const outcome of outcomes) {
      const present = this.#target.states.get(outcome.targetPath)?.versions ?? [];
      if (GOOD.has(outcome.state) && present.some(({ name }) => isCopySnapshot(name)))
        this.#prune(outcome, ofCopies);
    }
  }

  /** Prunes one dataset at a time, while others are still being sent. */
  #prune(outcome: DatasetOutcome, pruner: Pruner): void {
    const { keepAtSource, keepAtTarget } = pruner.job;
    const earlier = this.#prunings.get(outcome.path);
    if (keepAtSource.length + keepAtTarget.length === 0) return;
    this.#prunings.set(
      outcome.path,
      this.#pruningMutex
        .run(async () => {
          const done = (await earlier) ?? [];
          if (isError(done)) return done;
          const more = await unlessStopped(this.#options.signal, () => pruneDataset(pruner, outcome));
          return [...done, ...(more ?? [])];
        })
        .catch((error: unknown) => (isError(error) ? error : new Error(String(error)))),
    );
  }

  get #pruner(): Pruner {
    return {
      job: this.#job,
      source: this.#source.endpoint,
      target: this.#target.endpoint,
      neededGuids: this.#options.neededGuids ?? (async () => new Set()),
      awaitedGuids: this.#targets.awaitedGuids,
      patience: this.#patience,
    };
  }

  async #resultOf(outcome: DatasetOutcome): Promise<DatasetResult> {
    const { path, targetPath, state, snapshotsCount, bytes, reason } = outcome;
    const { isDryRun } = this.#options;
    const pruned = isDryRun ? await this.#foreseen(outcome) : ((await this.#prunings.get(path)) ?? []);
    const problem = isError(pruned) ? `old snapshots could not be destroyed: ${pruned.message}` : undefined;
    const why = problem ?? (state === "left-out" ? this.#leftOutReason(outcome) : reason);
    const { newest, missing } = this.#lagOf(outcome);
    const expectedBytes = state === "planned" ? await this.#estimate(outcome) : undefined;
    return {
      source: this.#source.endpoint.nameOf(path),
      target: this.#target.endpoint.nameOf(targetPath),
      state,
      isGood: GOOD.has(state) && problem === undefined,
      snapshotsCount,
      bytes,
      ...given("expectedBytes", expectedBytes),
      ...given("reason", why),
      ...given("omittedObjects", outcome.omittedObjects),
      ...given("newest", newest),
      missing,
      prunings: isError(pruned) ? [] : pruned,
    };
  }

  /**
   * The reason why a dataset was not replicated, with a hint at the `--except` option that would exclude it. There is
   * no hint if the target has snapshots of the dataset, because the option would exclude those too.
   */
  #leftOutReason({ path, reason, newest }: DatasetOutcome): string | undefined {
    const rule = suggestedCommand(["--except", this.#source.endpoint.nameOf(path)]);
    return newest === undefined ? `${reason} (to do without it here: ${rule})` : reason;
  }

  /** True for a placeholder, which only contains other datasets and needs no report. */
  #isPlaceholder({ state, path }: DatasetOutcome): boolean {
    return state === "nothing-to-send" && this.#source.states.get(path)?.isPlaceholder === true;
  }

  /** The snapshots that existed at the start of the run and that the target lacks. */
  #lagOf({ path, targetPath, state, newest }: DatasetOutcome): Pick<DatasetResult, "newest" | "missing"> {
    if (GOOD.has(state)) return { ...given("newest", newest), missing: [] };
    const versions = (this.#source.states.get(path)?.versions ?? []).toSorted((a, b) =>
      a.order < b.order ? -1 : 1,
    );
    const received = new Map(
      this.#target.states
        .get(targetPath)
        ?.versions.filter(({ kind }) => kind === "snapshot")
        .map((version) => [version.guid, version]),
    );
    const common = newest ?? versions.findLast(({ guid }) => received.has(guid));
    const missing = versions.filter(
      (version) =>
        version.kind === "snapshot" && version.order > (common?.order ?? -1n) && this.#isChosen(version),
    );
    // The newest common snapshot is reported under its name at the target, because the source may have only a bookmark
    // of it.
    const name = received.get(common?.guid ?? "")?.name;
    return { ...given("newest", common && { ...common, name: name ?? common.name }), missing };
  }

  /** Excludes a target below the source. Otherwise each run would copy the copy, one level deeper. */
  #isIncluded(path: string): boolean {
    return !isWithin(path, this.#copies) && this.#choice.isIncluded(path);
  }

  #isChosen({ name }: DatasetVersion): boolean {
    return this.#job.snapshots?.test(name) ?? true;
  }

  async #foreseen(outcome: DatasetOutcome): Promise<readonly SidePruning[]> {
    if (outcome.state !== "planned" && !GOOD.has(outcome.state)) return [];
    return foreseePruning(this.#pruner, outcome, {
      source: this.#source.states.get(outcome.path)?.versions ?? [],
      target: this.#target.states.get(outcome.targetPath)?.versions ?? [],
    });
  }

  async #estimate({ path, steps = [] }: DatasetOutcome): Promise<number | undefined> {
    const existing = steps.flatMap(existingPart);
    if (existing.length === 0) return undefined;
    let sum = 0;
    for (const step of existing) {
      const bytes = await withPatience(this.#patience, "the estimate", (end) =>
        this.#source.endpoint.estimateBytes(path, step, end),
      ).catch((error: unknown) => {
        if (this.#options.signal.aborted) throw error;
        this.#warnings.push(`${this.#source.endpoint.nameOf(path)} has no estimate: ${messageOf(error)}`);
      });
      if (bytes === undefined) return undefined;
      sum += bytes;
    }
    return sum;
  }
}

/**
 * Removes from a planned transfer the imaginary snapshot that a dry run adds. The result is empty if no real snapshot
 * remains.
 */
function existingPart({ from, through, to, partial }: TransferStep): readonly TransferStep[] {
  const existing = [...through, to].filter(({ guid }) => guid !== FORESEEN_GUID);
  const last = existing.at(-1);
  return last === undefined
    ? []
    : [{ ...given("from", from), ...given("partial", partial), through: existing.slice(0, -1), to: last }];
}

/** An object with this property, or an empty one if the value is undefined. */
function given<K extends string, T>(name: K, value: T | undefined): { readonly [key in K]?: T } {
  return value === undefined ? {} : ({ [name]: value } as { readonly [key in K]: T });
}

async function closeAll(sides: readonly Side[], clock: Clock): Promise<void> {
  await endsWithin(Promise.allSettled(sides.map((side) => side.close())), { clock, ms: CLOSE_MS });
}
