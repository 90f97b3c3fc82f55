/*
 * The targets that a job has had. One address may lead to several: disks that are used in turn, or the empty folder of a disk that is not
 * mounted. Each has a cursor of its own at the source, so a run to one never takes the base of another.
 *
 * An empty place looks the same for a new disk and for a missing one. If the mount is known to be missing, the run is refused.
 * Otherwise the run makes the copy, and the new target is unconfirmed until its owner accepts it.
 */
import { type DatasetState, HoldfastError, suggestedCommand } from "@holdfast/environment";
import { cursorName } from "@holdfast/text";
import type { TargetMount } from "../sides/target-mount.ts";
import type { ReplicationJob } from "./replication-job.ts";

/** One target of a job. */
export interface KnownTarget {
  readonly id: string;
  /** The id that its identity gives, if it was first seen as a copy of that target. */
  readonly copyOf?: string | undefined;
  /** The name of its holds and bookmarks at the source. */
  readonly cursor: string;
  /** Its address in the last run. */
  readonly place: string;
  readonly mountPoint?: string | undefined;
  /** Guids of its newest snapshots, by the names of their datasets at the source. */
  readonly bases: Readonly<Record<string, string>>;
  /** When a run last ended with all its datasets in sync, in milliseconds since 1970. */
  readonly succeededMs?: number | undefined;
  /** `new`: it was found empty in the place of another one, and is not accepted yet. `forgotten`: the next run removes its cursor. */
  readonly standing: "accepted" | "new" | "forgotten";
}

/** The datasets of both sides before a run. */
export interface SideListings {
  /** The datasets that the job includes. */
  readonly source: readonly DatasetState[];
  readonly target: readonly DatasetState[];
}

/** The id of a target that reports no identity, or whose job was last run by release 0.2. */
export const UNIDENTIFIED = "unknown";

/** More than any rotation needs. A job whose target is recreated for each run must not fill its source with bookmarks. */
const TARGETS_MAX = 32;

/** The disk of a job's target is not mounted. */
export class TargetAbsentError extends HoldfastError<
  "ERR_HOLDFAST_REPLICATION_TARGET_ABSENT",
  { readonly job: string; readonly mountPoint: string }
> {
  static override readonly name: string = "TargetAbsentError";

  constructor(job: ReplicationJob, known: KnownTarget, missingFolder?: string) {
    const { id } = known;
    const mountPoint = missingFolder ?? known.mountPoint ?? "";
    const finding =
      missingFolder === undefined ? "nothing is mounted at" : "a disk is missing: there is no folder";
    super(
      "ERR_HOLDFAST_REPLICATION_TARGET_ABSENT",
      "retry",
      `${finding} ${mountPoint}, where the job "${job.name}" had its target ${job.target.text}: mount the disk. If it will not come back: \`${targetsCommand(job.name, "--forget", id)}\``,
      { job: job.name, mountPoint },
    );
  }
}

/** The targets of a job, as one run reads and updates them. */
export class ReplicationJobTargets {
  readonly #job: ReplicationJob;
  /** Least recently used first. */
  #others: readonly KnownTarget[];
  #current: KnownTarget | undefined;

  constructor(job: ReplicationJob, known: readonly KnownTarget[]) {
    this.#job = job;
    this.#others = known;
  }

  /** All of them; the last is the one that was used last. */
  get all(): readonly KnownTarget[] {
    return this.#current === undefined ? this.#others : [...this.#others, this.#current];
  }

  /** The target of this run, once it is identified. */
  get current(): KnownTarget | undefined {
    return this.#current;
  }

  /** Guids of the bases that the other targets need when they return. */
  get awaitedGuids(): ReadonlySet<string> {
    return new Set(basesOfTargets(this.#others));
  }

  /** Those whose cursors are to be removed. */
  get forgotten(): readonly KnownTarget[] {
    return this.#others.filter(({ standing }) => standing === "forgotten");
  }

  /** @param id - Undefined if the target does not exist. @throws {@link TargetAbsentError} */
  checkMounted(id: string | undefined, mount: TargetMount | undefined): void {
    if (mount === undefined || this.#others.some((known) => (known.copyOf ?? known.id) === id)) return;
    const absent = this.#others.findLast(
      ({ mountPoint = "", standing }) =>
        standing !== "forgotten" &&
        mountPoint.length > mount.point.length &&
        `${mount.path}/`.startsWith(`${mountPoint}/`),
    );
    if (absent !== undefined) throw new TargetAbsentError(this.#job, absent);
  }

  /** @param missingFolder - A folder above the target that does not exist. @throws {@link TargetAbsentError} if the job has had a target there. */
  checkFolder(missingFolder: string | undefined): void {
    const absent = this.#others.findLast(
      ({ place, standing }) => standing !== "forgotten" && place === this.#job.target.text,
    );
    if (missingFolder !== undefined && absent !== undefined)
      throw new TargetAbsentError(this.#job, absent, missingFolder);
  }

  /** Makes this the target of the run, and resolves with a warning if there is one. Calls `look` only for an unknown target. */
  async meet(
    found: Pick<KnownTarget, "id" | "copyOf" | "mountPoint">,
    look: () => Promise<SideListings>,
  ): Promise<string | undefined> {
    const { name, target } = this.#job;
    const known = this.#others.find(({ id }) => id === found.id);
    const listings = known === undefined ? await look() : undefined;
    const former = listings === undefined ? known : this.#formerOf(listings);
    const others = this.#others.filter((other) => other !== former);
    const earlier = others.filter(hasCopy);
    const isEmpty = listings !== undefined && snapshotGuids(listings.target).size === 0;
    const isNew =
      (isEmpty || former?.standing === "new") && earlier.some(({ place }) => place === target.text);
    const cursor =
      listings === undefined ? (known?.cursor ?? name) : this.#cursorFor(found.id, listings, former);
    this.#current = {
      bases: {},
      ...former,
      ...found,
      cursor,
      place: target.text,
      standing: isNew ? "new" : "accepted",
    };
    this.#others = others.map((other, index) =>
      others.length - index < TARGETS_MAX ? other : { ...other, standing: "forgotten" },
    );
    const last = earlier.at(-1);
    const doubt = doubtOf(name, this.all);
    if (doubt !== undefined || former !== undefined || last === undefined) return doubt;
    if (found.copyOf !== undefined)
      return `${target.text} lacks the snapshots that the job "${name}" last sent there, so it counts as another disk with a copy of that volume. If it is the same one (${last.id}), set back: \`${targetsCommand(name, "--forget", last.id)}\``;
    return `${target.text} is not the target that the job "${name}" has had so far (${last.id}), whose base stays at the source. If that one is not used any more: \`${targetsCommand(name, "--forget", last.id)}\``;
  }

  /** Notes a base of the current target. */
  arrived(dataset: string, guid: string): void {
    const current = this.#current;
    this.#current = current && { ...current, bases: { ...current.bases, [dataset]: guid } };
  }

  /** Records the result of the run. Datasets that the job no longer includes lose their base. */
  finished(
    datasets: readonly { readonly source: string; readonly newest?: { readonly guid: string } }[],
    succeededMs: number | undefined,
  ): void {
    const current = this.#current;
    if (current === undefined) return;
    const before = new Map(Object.entries(current.bases));
    const bases = datasets.flatMap(({ source, newest }) => {
      const guid = newest?.guid ?? before.get(source);
      return guid === undefined ? [] : [[source, guid] as const];
    });
    this.#current = {
      ...current,
      bases: Object.fromEntries(bases),
      succeededMs: succeededMs ?? current.succeededMs,
    };
  }

  /** The cursor of a forgotten target is removed. */
  drop(target: KnownTarget): void {
    this.#others = this.#others.filter((other) => other !== target);
  }

  /** The unidentified target, if the current target has all its bases. */
  #formerOf({ target }: SideListings): KnownTarget | undefined {
    const received = snapshotGuids(target);
    return this.#others.find(
      ({ id, bases }) => id === UNIDENTIFIED && Object.values(bases).every((guid) => received.has(guid)),
    );
  }

  /** A target keeps the cursor named after the job alone if that cursor marks its base and belongs to no other target. */
  #cursorFor(id: string, listings: SideListings, former: KnownTarget | undefined): string {
    const job = this.#job.name;
    const own = cursorName({ job, id });
    if (this.#others.some((other) => other !== former && other.cursor === job)) return own;
    if (id === UNIDENTIFIED) return job;
    if (bookmarkGuids(listings.source, own).length > 0) return own;
    const marked = bookmarkGuids(listings.source, job);
    if (marked.length === 0) return former === undefined ? own : job;
    const received = snapshotGuids(listings.target);
    return marked.every((guid) => received.has(guid)) ? job : own;
  }
}

/** Guids of the bases of the next transfers to these targets. */
export function basesOfTargets(targets: readonly KnownTarget[]): readonly string[] {
  return targets.filter(hasCopy).flatMap(({ bases }) => Object.values(bases));
}

/** Says why the target that was used last may be the wrong one; undefined if it is not in doubt. */
export function doubtOf(job: string, targets: readonly KnownTarget[]): string | undefined {
  const last = targets.at(-1);
  if (last?.standing !== "new") return undefined;
  const other = targets.findLast((known) => known !== last && known.place === last.place && hasCopy(known));
  if (other === undefined) return undefined;
  return `the job "${job}" found ${last.place} without its earlier copy (${other.id}), and has started a new copy there: is the right disk mounted? If this is intended: \`${targetsCommand(job, "--accept", last.id)}\``;
}

function hasCopy({ standing, bases }: KnownTarget): boolean {
  return standing !== "forgotten" && Object.keys(bases).length > 0;
}

function targetsCommand(...words: readonly string[]): string {
  return suggestedCommand(["holdfast", "replicate", "targets", ...words]);
}

function snapshotGuids(datasets: readonly DatasetState[]): ReadonlySet<string> {
  const versions = datasets.flatMap((dataset) => dataset.versions);
  return new Set(versions.filter(({ kind }) => kind === "snapshot").map(({ guid }) => guid));
}

/** Volumes and ZFS name them alike. ZFS hashes long names: none is found then, and the state of the job decides. */
function bookmarkGuids(datasets: readonly DatasetState[], cursor: string): readonly string[] {
  return datasets
    .flatMap(({ versions }) => versions)
    .filter(({ kind, name }) => kind === "bookmark" && name.startsWith(`holdfast:${cursor}:`))
    .map(({ guid }) => guid);
}
