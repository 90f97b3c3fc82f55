/*
 * Looks at the stores of two volumes, and decides whether the run copies them.
 *
 * Stores belong to no dataset. They go along with `main`, which every volume has, so a job for a part of a volume does not take them.
 */
import type { StoreDescription, VolumeCalls, VolumeCopyCalls } from "@holdfast/environment";
import { isFormerMain, markOf } from "../moments/replica-groups.ts";
import { ReplicationError } from "../replication-error.ts";
import type { SettledOptions } from "./options.ts";
import { withPatience } from "./patience.ts";
import type { DatasetPair, Survey } from "./survey.ts";

const MAIN = "main";

/** Far more than a volume can have; a side that lists them for ever must not fill the memory. */
const STORE_PAGES_MAX = 1024;

/** One of the two volumes at the start of a run. */
export interface SurveyedVolume {
  readonly url: string;
  readonly calls: VolumeCalls;
  /** False for the target of a dry run that would be made. */
  readonly exists: boolean;
  readonly stores: ReadonlyMap<string, StoreDescription>;
  /** True if the side has all datasets of its volume. */
  readonly isWhole: boolean;
  readonly isConfined: boolean;
}

/** How the stores are copied. */
export interface VolumeCopy {
  readonly source: VolumeCopyCalls;
  readonly target: VolumeCopyCalls;
  /** The target's paths of all datasets of the run. */
  readonly peers: readonly string[];
  /** True if the target as a whole is the replica. Otherwise others share its stores, whose settings then stay. */
  readonly isWholeTarget: boolean;
  /** The stores whose limits at the target are the source's. */
  readonly copiedLimits: readonly string[];
}

/** Both volumes at the start of a run. */
export interface VolumeSurvey {
  readonly source: SurveyedVolume;
  readonly target: SurveyedVolume;
  /** Undefined if the run is for a part of a volume. */
  readonly main: DatasetPair | undefined;
  /** Undefined then too. */
  readonly copy: VolumeCopy | undefined;
}

/** Undefined for file systems. */
export async function surveyVolumes(
  options: SettledOptions,
  { pairs }: Survey,
): Promise<VolumeSurvey | undefined> {
  const [from, to] = [options.source.volume, options.target.volume];
  if (from === undefined || to === undefined) return undefined;
  const [source, target, top] = await Promise.all([
    surveyed(options, from),
    surveyed(options, to),
    withPatience(options, "the source's answer", (end) => options.source.dataset("", end)),
  ]);
  // A placeholder stands for a volume that was sent below it.
  const main =
    top?.isPlaceholder === false
      ? undefined
      : (pairs.find(({ path }) => path === MAIN) ?? pairs.find(becomesMain));
  if (main === undefined) return { source, target, main, copy: undefined };
  const isWholeTarget = target.isWhole && main.targetPath === MAIN;
  const copiedLimits = [...source.stores.values()]
    .filter(
      (store) => isWholeTarget || (target.stores.get(store.name) ?? store).limitBytes === store.limitBytes,
    )
    .map(({ name }) => name);
  const peers = pairs.map(({ targetPath }) => targetPath);
  return {
    source,
    target,
    main,
    copy: { source: from.copying, target: to.copying, peers, isWholeTarget, copiedLimits },
  };
}

function becomesMain({ path, targetPath, source }: DatasetPair): boolean {
  return targetPath === MAIN && isFormerMain({ path, mark: markOf(source) });
}

function surveyed(options: SettledOptions, calls: VolumeCalls): Promise<SurveyedVolume> {
  return withPatience(options, "the list of object stores", async (end) => {
    const { url, identity } = await calls.describe(end);
    const stores = new Map<string, StoreDescription>();
    const exists = identity !== undefined;
    let position: string | undefined;
    for (let count = 0; count < STORE_PAGES_MAX; count += 1) {
      const { stores: page, next, isWhole, isConfined } = await calls.copying.stores(position, end);
      for (const store of page) stores.set(store.name, store);
      if (next === undefined) return { url, calls, exists, stores, isWhole, isConfined };
      position = next;
    }
    throw new ReplicationError("ERR_HOLDFAST_REPLICATION_PEER", `${url} lists too many object stores`);
  });
}
