/*
 * A program creates and destroys datasets whenever it likes. Snapshots are one moment of its volume only if they cover all datasets, and
 * if none of those is destroyed before it is sent: a transaction may have moved its items elsewhere. Otherwise the run takes new ones.
 */
import { type DatasetSender, type DatasetState, hasCode } from "@holdfast/environment/internal";
import { type DatasetOutcome, type PatienceOptions, withPatience } from "@holdfast/replication/internal";

/** The attempts to take snapshots, and those to send them. A further attempt sends only what has changed since the one before. */
export const MOMENT_ATTEMPTS_MAX = 10;

/** The snapshots of a run. */
export interface RunMoment {
  readonly source: DatasetSender;
  readonly name: string;
  readonly patience: PatienceOptions;
}

/**
 * Takes the snapshots of a volume. Resolves with a warning if datasets came or went during each attempt.
 *
 * @param list - Lists the datasets that need the snapshot.
 */
export async function takeMoment(
  { source, name, patience }: RunMoment,
  first: readonly DatasetState[],
  list: () => Promise<readonly DatasetState[]>,
): Promise<readonly string[]> {
  let datasets = first;
  for (let attempt = 1; ; attempt += 1) {
    const paths = datasets.map(({ path }) => path);
    const isLast = attempt === MOMENT_ATTEMPTS_MAX;
    await withPatience(patience, `making the snapshots ${name}`, (end) =>
      source.createSnapshots(paths, name, end),
    ).catch((error: unknown) => {
      if (isLast || !hasCode(error, "ERR_HOLDFAST_DATASET_UNKNOWN", "ERR_HOLDFAST_DATASET_DESTROYED"))
        throw error;
    });
    datasets = await list();
    const covered = datasets.filter((state) => snapshotIn(state, name).length > 0);
    if (covered.length === paths.length && covered.length === datasets.length) return [];
    if (isLast)
      return [`datasets came or went while the snapshot "${name}" was taken, and are not part of it`];
    for (const state of covered)
      await withPatience(patience, `destroying the snapshots ${name}`, (end) =>
        source.destroySnapshots(state.path, snapshotIn(state, name), end),
      );
    datasets = await list();
  }
}

/** True if a dataset that had the snapshot was destroyed or renamed before it arrived. */
export async function isMomentLost(
  { source, name, patience }: RunMoment,
  listed: ReadonlyMap<string, DatasetState>,
  outcomes: readonly DatasetOutcome[],
): Promise<boolean> {
  for (const { path, state } of outcomes) {
    if (state === "replicated" || state === "in-sync" || snapshotIn(listed.get(path), name).length === 0)
      continue;
    // The outcome reports a source that does not answer.
    const [now] = await Promise.allSettled([
      withPatience(patience, `the state of ${source.nameOf(path)}`, (end) => source.dataset(path, end)),
    ]);
    if (now.status === "rejected") return false;
    if (snapshotIn(now.value, name).length === 0) return true;
  }
  return false;
}

function snapshotIn(state: DatasetState | undefined, name: string): DatasetState["versions"] {
  return state?.versions.filter((version) => version.kind === "snapshot" && version.name === name) ?? [];
}
