/* Determines which datasets and snapshots have lost items in a damaged segment. Rows of destroyed datasets and of logs do not count. */
import { type Assessment, LOST_KEYS_MAX, type Readers } from "@holdfast/compaction/internal";
import { U64_MAX } from "@holdfast/environment/internal";
import {
  DATASET_ZONE,
  datasetOf,
  datasetRange,
  LOG_ZONE,
  lostItemsOf,
  lostItemsText,
  isTemporarySnapshot,
  SNAPSHOTS_MAX,
} from "@holdfast/item-store/internal";
import type { Gap } from "@holdfast/segment";
import type { BaseRecord, DatasetLoss, SegmentLoss } from "@holdfast/volume";
import { type Key, rangesOverlap } from "@holdfast/wire-format/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import type { DamageText } from "./known-damage.ts";

/** A loss, with its consequences for watches. */
export interface DescribedLoss extends SegmentLoss {
  /** The datasets whose watchers would miss a change after a repair (V20). */
  readonly unwatched: readonly bigint[];
}

interface Owner {
  readonly id: bigint;
  readonly name: string;
  readonly snapshots: readonly BaseRecord[];
}

/** The most datasets, and snapshots of each, that one message names. */
const NAMED_MAX = 3;

const TOO_WIDE = `it has lost its index, and more than ${LOST_KEYS_MAX} older keys lie in its range: restore a backup, or make one with --skip-damage`;

/** The losses of the datasets that `trees` have. */
export async function describeLoss(trees: VolumeTrees, assessment: Assessment): Promise<DescribedLoss> {
  const { salvage, keys, unknownCount, unknownReaders } = assessment;
  const owners = await ownersIn(trees, assessment);
  const losses: DatasetLoss[] = [];
  const unwatched = new Set<bigint>();
  let [knownCount, hasUnknown] = [0, false];
  for (const gap of salvage.gaps) {
    for (const owner of owners.filter(({ id }) => rangesOverlap(datasetRange(id), gap.range))) {
      const own = keys.filter(
        (lost) => lost.gap === gap && lost.key[0] === DATASET_ZONE && datasetOf(lost.key) === owner.id,
      );
      const unknown = unknownCount > 0 ? unknownReaders.get(gap) : undefined;
      const found = [true, false].flatMap((isLive) =>
        lossOf(owner, gap, {
          isLive,
          keys: own.filter(({ readers }) => readers.isLive === isLive),
          unknown: unknown?.isLive === isLive ? { readers: unknown, count: unknownCount } : undefined,
        }),
      );
      losses.push(...found);
      knownCount += found.reduce((sum, loss) => sum + loss.keys.length, 0);
      hasUnknown ||= found.some((loss) => loss.unknownCount > 0);
      if (found.some(({ isLive }) => isLive)) unwatched.add(owner.id);
    }
    for (const id of await logsIn(trees, gap)) unwatched.add(id);
  }
  const itemCount = knownCount + (hasUnknown ? unknownCount : 0);
  const problem = assessment.isTooWide ? TOO_WIDE : undefined;
  return {
    rowCount: salvage.lostCount,
    mark: salvage.mark,
    itemCount,
    losses,
    problem,
    unwatched: [...unwatched],
  };
}

/** The sentences for a status. */
export function lossText(segment: bigint, { losses, problem }: SegmentLoss): DamageText {
  const head = `Segment ${segment} is damaged.`;
  if (losses.length === 0) {
    const text = `${head} No item is lost, and it will be written anew.`;
    return { summary: text, detail: text };
  }
  const named = losses.slice(0, NAMED_MAX);
  const more = losses.length > NAMED_MAX ? "; and more" : "";
  const parts = named.map((loss) => `${holdersText(loss)}: ${lostItemsText(loss)}`);
  return {
    summary: `${head} Items are lost in ${[...new Set(named.map(holdersText))].join("; ")}${more}: "holdfast repair --dry-run" ${problem === undefined ? "lists their keys" : "says more"}.`,
    detail: `${head} Lost in ${parts.join("; in ")}${more}. Write these keys again, or see "holdfast repair --dry-run".`,
  };
}

function holdersText({ dataset, isLive, snapshots }: DatasetLoss): string {
  const names = [...(isLive ? [dataset] : []), ...snapshots.map((name) => `${dataset}@${name}`)];
  return names.slice(0, NAMED_MAX).join(", ") + (names.length > NAMED_MAX ? " and more snapshots" : "");
}

/** The loss of one dataset in a gap. Empty if no reader needs these rows. */
function lossOf(
  owner: Owner,
  { bounds }: Gap,
  {
    isLive,
    keys,
    unknown,
  }: {
    readonly isLive: boolean;
    readonly keys: readonly { readonly key: Key; readonly readers: Readers }[];
    readonly unknown: { readonly readers: Readers; readonly count: number } | undefined;
  },
): DatasetLoss[] {
  const seeing = ({ since, cut }: Readers): readonly BaseRecord[] =>
    owner.snapshots.filter((snapshot) => since < snapshot.cut && snapshot.cut <= cut);
  const isNeeded = ({ readers }: { readonly readers: Readers }): boolean =>
    isLive || seeing(readers).length > 0;
  const needed = keys.filter(isNeeded);
  const unknowns = unknown !== undefined && isNeeded(unknown) ? [unknown] : [];
  if (needed.length + unknowns.length === 0) return [];
  const snapshots = new Set([...needed, ...unknowns].flatMap(({ readers }) => seeing(readers)));
  const items = lostItemsOf(datasetRange(owner.id).start, {
    keys: needed.map(({ key }) => key),
    unknownCount: unknowns[0]?.count ?? 0,
    bounds,
  });
  const names = owner.snapshots.filter((snapshot) => snapshots.has(snapshot)).map(({ name }) => name);
  // A report has room for the snapshots that users may have.
  const listed = names.length > SNAPSHOTS_MAX ? names.filter((name) => !isTemporarySnapshot(name)) : names;
  return [{ dataset: owner.name, isLive, snapshots: listed, ...items }];
}

async function ownersIn(
  { datasets, state }: VolumeTrees,
  { salvage }: Assessment,
): Promise<readonly Owner[]> {
  if (state.hasItemCatalog) throw new RangeError("the datasets of format 1 are not carried over yet");
  const owners: Owner[] = [];
  for await (const { id, name } of datasets.all()) {
    if (!salvage.gaps.some(({ range }) => rangesOverlap(datasetRange(id), range))) continue;
    const snapshots = (await datasets.bases.of(id)).filter(({ kind }) => kind === "snapshot");
    owners.push({ id, name, snapshots: snapshots.toSorted((a, b) => a.cut - b.cut) });
  }
  return owners;
}

/** The datasets whose log may have had rows in a gap. */
async function logsIn({ datasets }: VolumeTrees, { range: { start, end } }: Gap): Promise<readonly bigint[]> {
  if ((start[0] ?? 0) > LOG_ZONE || (end[0] ?? 0) < LOG_ZONE) return [];
  const first = start[0] === LOG_ZONE ? datasetOf(start) : 0n;
  const last = end[0] === LOG_ZONE ? datasetOf(end) : U64_MAX;
  const ids: bigint[] = [];
  for await (const { id } of datasets.all()) if (first <= id && id <= last) ids.push(id);
  return ids;
}
