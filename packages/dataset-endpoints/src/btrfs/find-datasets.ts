/*
 * Which subvolumes are datasets, and which snapshots belong to them.
 *
 * A dataset is either a subvolume that is no read-only snapshot, or a folder with received snapshots. The snapshots of a subvolume are told by
 * what they were made from, not by where they lie: so those of btrbk and snapper count, and they stay with it when it is renamed.
 * Received ones belong to the folder that they lie in.
 */
import type { Subvolume } from "./list-subvolumes.ts";
import { pathBelow } from "./mounted-root.ts";

/** Folder of the root for snapshots of its subvolumes. */
export const OWN_FOLDER = ".holdfast";

/** Folder of a dataset for its received snapshots. */
export const RECEIVED_FOLDER = ".received";

/** Snapper's subvolumes have this name. They hold snapshots and what snapper notes about them, nothing of people. */
const SNAPPER_FOLDER = ".snapshots";

/** What the name of a snapshot begins with while it is received. */
export const UNDER_WAY = ".receiving-";

/**
 * A subvolume that was restored has the past of its snapshot, as far back as this: one common snapshot is enough for the next transfer,
 * and a thousand subvolumes made from one long line must not take a million steps.
 */
const ANCESTORS_MAX = 100;

/** A dataset, and all subvolumes that have to do with it. */
export interface FoundDataset {
  /** Where it stands below the root. */
  readonly path: string;
  /** What its snapshots are made from; undefined for a folder. */
  readonly subvolume?: Subvolume | undefined;
  /** True if it has a folder for received snapshots. */
  readonly isReceiver: boolean;
  readonly snapshots: readonly Subvolume[];
  /** What is being received, or was when a process ended. */
  readonly underWay: readonly Subvolume[];
}

/** A dataset that is being put together. */
class Found {
  subvolume: Subvolume | undefined;
  isReceiver = false;
  readonly snapshots: Set<Subvolume> = new Set();
  readonly underWay: Subvolume[] = [];
}

/** Finds all datasets below `root`, a path of the file system. `subvolumes` come in the order of their numbers. */
export function findDatasets(
  root: string,
  subvolumes: readonly Subvolume[],
): ReadonlyMap<string, FoundDataset> {
  const found = new Map<string, Found>([["", new Found()]]);
  const byUuid = new Map(subvolumes.map((subvolume) => [subvolume.uuid, subvolume]));
  const owners = new Map<string, Found>();
  const others: Subvolume[] = [];

  for (const subvolume of subvolumes) {
    const path = pathBelow(root, subvolume.path);
    const receiver = path === undefined ? undefined : receiverOf(path);
    if (path !== undefined && receiver !== undefined) addReceived(at(receiver), subvolume, baseName(path));
    else if (isSnapshot(subvolume) || isUnderWay(subvolume)) others.push(subvolume);
    else if (path !== undefined && isDatasetPath(path)) {
      const dataset = at(path);
      dataset.subvolume = subvolume;
      owners.set(subvolume.uuid, dataset);
    }
  }
  // What a snapshot was made from has a smaller number, so its owner is known already.
  for (const snapshot of others) {
    const owner = owners.get(snapshot.parentUuid ?? "");
    if (owner === undefined) continue;
    if (isUnderWay(snapshot)) {
      owner.underWay.push(snapshot);
      continue;
    }
    owner.snapshots.add(snapshot);
    owners.set(snapshot.uuid, owner);
  }
  const belongsTo = new Map<Subvolume, Found>();
  for (const dataset of found.values())
    for (const snapshot of dataset.snapshots) belongsTo.set(snapshot, dataset);
  for (const dataset of found.values()) addAncestors(dataset);
  return sorted(found);

  /** The dataset at this path; makes it and the folders that lead to it. */
  function at(path: string): Found {
    return found.getOrInsertComputed(path, () => {
      at(path.slice(0, Math.max(0, path.lastIndexOf("/"))));
      return new Found();
    });
  }

  function addAncestors(dataset: Found): void {
    const { subvolume, snapshots } = dataset;
    let next = subvolume;
    for (let count = 0; count < ANCESTORS_MAX; count += 1) {
      next = byUuid.get(next?.parentUuid ?? "");
      if (next === undefined || !isSnapshot(next)) return;
      const isShared = (belongsTo.get(next) ?? dataset) !== dataset;
      snapshots.add(isShared ? { ...next, isShared } : next);
    }
  }
}

/** True for a path where a dataset can stand: not for folders of snapshots, nor for what is in those of endpoints. */
export function isDatasetPath(path: string): boolean {
  const parts = path.split("/");
  return (
    !parts.some((part) => part === OWN_FOLDER || part === RECEIVED_FOLDER) && parts.at(-1) !== SNAPPER_FOLDER
  );
}

/** True for the folders where endpoints and snapper keep snapshots, and for all in them. */
export function isSnapshotPlace(path: string): boolean {
  return path.split("/").some((part) => [OWN_FOLDER, RECEIVED_FOLDER, SNAPPER_FOLDER].includes(part));
}

/** A subvolume that was only set read-only, as an archive is, has data that nothing else has. */
function isSnapshot({ isReadOnly, parentUuid, receivedUuid }: Subvolume): boolean {
  return isReadOnly && (parentUuid ?? receivedUuid) !== undefined;
}

function addReceived(dataset: Found, subvolume: Subvolume, name: string): void {
  dataset.isReceiver = true;
  if (name === RECEIVED_FOLDER) return;
  if (name.startsWith(UNDER_WAY)) dataset.underWay.push(subvolume);
  // One that was made writable is another state than the sender's.
  else if (subvolume.isReadOnly) dataset.snapshots.add(subvolume);
}

/** The dataset that has this as its folder for received snapshots, or directly in it. */
function receiverOf(path: string): string | undefined {
  const parts = path.split("/");
  const index = parts.indexOf(RECEIVED_FOLDER);
  if (index < 0 || index < parts.length - 2 || parts.includes(OWN_FOLDER)) return undefined;
  return parts.slice(0, index).join("/");
}

function isUnderWay({ path }: Subvolume): boolean {
  return baseName(path).startsWith(UNDER_WAY);
}

/** Parents before what is below them. */
function sorted(found: ReadonlyMap<string, Found>): ReadonlyMap<string, FoundDataset> {
  const datasets = [...found].map(([path, { subvolume, isReceiver, snapshots, underWay }]) => ({
    path,
    subvolume,
    isReceiver,
    snapshots: [...snapshots],
    underWay,
  }));
  return new Map(
    datasets
      .toSorted((left, right) => (left.path < right.path ? -1 : 1))
      .map((dataset) => [dataset.path, dataset]),
  );
}

/** The last part of a path. */
export function baseName(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1);
}
