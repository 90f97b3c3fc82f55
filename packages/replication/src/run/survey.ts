/*
 * Lists both sides once, and pairs each dataset of the source with its path at the target.
 */
import type { DatasetEndpoint, DatasetState, EndpointTraits } from "@holdfast/environment";
import { defer } from "@holdfast/environment/stable";
import { planRestore, type RestorePlan } from "../moments/plan-restore.ts";
import { ReplicationError } from "../replication-error.ts";
import type { DatasetPair } from "./dataset-pair.ts";
import type { SettledOptions } from "./options.ts";
import { StallLimit, withPatience } from "./patience.ts";
import { unfinishedPaths } from "./unfinished-calls.ts";

/**
 * The most datasets that one side may list, far more than any machine has. The limit keeps an endless listing from
 * filling the memory.
 */
const DATASETS_MAX = 100_000;

export type { DatasetPair };

/** Both sides as they are at the start of a run. */
export interface Survey {
  /** Sorted by target path, with parents before their children. */
  readonly pairs: readonly DatasetPair[];
  readonly pairsByTarget: ReadonlyMap<string, DatasetPair>;
  readonly sourceTraits: EndpointTraits;
  readonly targetTraits: EndpointTraits;
  /** Everything that the source has, by path. */
  readonly sources: ReadonlyMap<string, DatasetState>;
  /** Everything that the target has, by path. */
  readonly targets: ReadonlyMap<string, DatasetState>;
  /** The target's paths at which an abandoned call of an earlier run was still running, so their listed states may be out of date. */
  readonly changingPaths: ReadonlySet<string>;
  /** The target's paths for the datasets of the run, and for those that its rules leave out. */
  readonly claimedPaths: ReadonlySet<string>;
  readonly restore: RestorePlan | undefined;
  /**
   * Datasets of the source that are not replicated, but have held snapshots. This job may have made those holds when it
   * still included them.
   */
  readonly heldAside: readonly string[];
}

/**
 * Reads both sides.
 *
 * @param earlier - The run's first survey, whose list of the source stays. A dataset that was created since then lacks
 * the snapshot that the others share, so it waits for the next run.
 * @throws ReplicationError `ERR_HOLDFAST_REPLICATION_RULE` when two datasets would go to one place, or when the source has none.
 */
export async function survey(options: SettledOptions, earlier?: Survey): Promise<Survey> {
  const { source, target } = options;
  checkSameKind(source, target);
  const changingPaths = unfinishedPaths(target);
  const [sourceTraits, sources, targetTraits, targets] = await Promise.all([
    withPatience(options, "the source's answer", (signal) => source.traits(signal)),
    earlier?.sources ?? list(options, source, "the list of the source's datasets"),
    withPatience(options, "the target's answer", (signal) => target.traits(signal)),
    list(options, target, "the list of the target's datasets"),
  ]);
  if (sources.size === 0)
    throw new ReplicationError("ERR_HOLDFAST_REPLICATION_RULE", `there is no dataset ${source.nameOf("")}`);
  const meant = pairUp(options, sources, targets);
  if (meant.length === 0)
    throw new ReplicationError(
      "ERR_HOLDFAST_REPLICATION_RULE",
      `none of the ${sources.size} datasets from ${source.nameOf("")} on is chosen`,
    );
  const restore = source.volume && planRestore(options, meant);
  const pairs = restore?.pairs.map((pair) => ({ ...pair, target: targets.get(pair.targetPath) })) ?? meant;
  const meantPaths = new Set(meant.map(({ path }) => path));
  const claimedPaths = new Set([
    ...pairs.map(({ targetPath }) => targetPath),
    ...[...sources.keys()].filter((path) => !meantPaths.has(path)),
  ]);
  const chosen = new Set(pairs.map(({ path }) => path));
  const heldAside = [...sources.values()]
    .filter(({ path, versions }) => !chosen.has(path) && versions.some(({ isHeld }) => isHeld === true))
    .map(({ path }) => path);
  const pairsByTarget = new Map(pairs.map((pair) => [pair.targetPath, pair]));
  return {
    pairs,
    pairsByTarget,
    sourceTraits,
    targetTraits,
    sources,
    targets,
    changingPaths,
    claimedPaths,
    restore,
    heldAside,
  };
}

/** Refuses a volume together with a file system. @throws ReplicationError `ERR_HOLDFAST_REPLICATION_RULE` */
function checkSameKind(source: DatasetEndpoint, target: DatasetEndpoint): void {
  if ((source.volume === undefined) === (target.volume === undefined)) return;
  throw new ReplicationError(
    "ERR_HOLDFAST_REPLICATION_RULE",
    `only one of ${source.nameOf("")} and ${target.nameOf("")} is a Holdfast volume: volumes replicate only with volumes`,
  );
}

/** The path of a dataset's parent; undefined for the root. */
export function parentOf(path: string): string | undefined {
  if (path === "") return undefined;
  const end = path.lastIndexOf("/");
  return end < 0 ? "" : path.slice(0, end);
}

function pairUp(
  options: SettledOptions,
  sources: ReadonlyMap<string, DatasetState>,
  targets: ReadonlyMap<string, DatasetState>,
): readonly DatasetPair[] {
  const pairs = new Map<string, DatasetPair>();
  for (const [path, source] of sources) {
    const targetPath = options.isIncluded(path) ? options.targetOf(path) : undefined;
    if (targetPath === undefined) continue;
    if (targetPath === path && Object.is(options.source, options.target))
      throw new ReplicationError(
        "ERR_HOLDFAST_REPLICATION_RULE",
        `${options.source.nameOf(path)} would be its own replica: choose another target`,
      );
    const rival = pairs.get(targetPath);
    if (rival !== undefined)
      throw new ReplicationError(
        "ERR_HOLDFAST_REPLICATION_RULE",
        `${options.source.nameOf(rival.path)} and ${options.source.nameOf(path)} would both go to ${options.target.nameOf(targetPath)}: map them to different places`,
      );
    pairs.set(targetPath, { path, targetPath, source, target: targets.get(targetPath) });
  }
  return [...pairs.values()].toSorted((a, b) => (rank(a) < rank(b) ? -1 : 1));
}

/** The sort key of a pair. With the lowest character as the separator, a dataset's descendants come directly after it. */
function rank({ targetPath }: DatasetPair): string {
  return targetPath.replaceAll("/", "\0");
}

async function list(
  options: SettledOptions,
  endpoint: DatasetEndpoint,
  what: string,
): Promise<ReadonlyMap<string, DatasetState>> {
  const states = new Map<string, DatasetState>();
  const patience = new StallLimit(options, what);
  using _ = defer(() => patience.end());
  const listing = endpoint.datasets(patience.signal)[Symbol.asyncIterator]();
  for (;;) {
    const next = await patience.wait(listing.next());
    if (next.done === true) return states;
    states.set(next.value.path, next.value);
    if (states.size > DATASETS_MAX)
      throw new ReplicationError(
        "ERR_HOLDFAST_REPLICATION_PEER",
        `${endpoint.nameOf("")} has more than ${DATASETS_MAX} datasets: replicate parts of it`,
      );
    patience.moved();
  }
}
