/* What a check takes and gives (docs/reference/open-volume.md). */

/** How to check a volume. */
export interface CheckOptions {
  /** Called after each read. The total is known once the trees are read. */
  readonly onProgress?: ((progress: CheckProgress) => void) | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** The progress of a check. */
export interface CheckProgress {
  readonly doneBytes: number;
  readonly totalBytes: number | undefined;
}

/** Items of one dataset that a damaged block may have held. */
export interface DamagedItems {
  /** The name of the dataset, or "#" followed by its id if the name cannot be read. */
  readonly dataset: string;
  /** The damage affects only keys between `from` and `to`, inclusive. If a bound is absent, the range extends to that end of the dataset. */
  readonly from?: Uint8Array | undefined;
  readonly to?: Uint8Array | undefined;
  /** False if reads of the dataset itself do not need the block. */
  readonly isLive: boolean;
  /** The snapshots that may need the block. */
  readonly snapshots: readonly string[];
}

/** An object that is damaged from byte `start` up to, but not including, byte `end`. Without these fields, the damage may be anywhere. */
export interface DamagedObject {
  readonly store: string;
  readonly name: string;
  readonly start?: number;
  readonly end?: number;
}

/** One problem that a check found. */
export interface Finding {
  /** "damage": data is lost or at risk. "warning": a redundant copy or some space is lost, but no data. */
  readonly severity: "damage" | "warning";
  readonly part: "device" | "super" | "terms" | "tree" | "space" | "segment" | "journal" | "object";
  readonly message: string;
  /** The recommended action. */
  readonly remedy: string;
  /** The number of the first affected block. A block has 4 KiB. */
  readonly block?: number | undefined;
  readonly items?: readonly DamagedItems[];
  /** For a segment: the rows that cannot be read, including replaced values and deletions. A repair gives up no more. */
  readonly lostRowsCount?: number;
  readonly object?: DamagedObject;
}

/** The amounts of data that a check has read. */
export interface CheckCounts {
  readonly bytes: number;
  readonly treeNodes: number;
  readonly segments: number;
  readonly journals: number;
  readonly objectExtents: number;
  /** Segments, journals and extents that members replaced before the check could read them. */
  readonly replaced: number;
}

/** The result of a check. */
export interface CheckReport {
  /** True if there is no damage; there may be warnings. */
  readonly isSound: boolean;
  /** False if damage made parts of the volume unreachable. Those parts may contain more damage. */
  readonly isComplete: boolean;
  readonly damageCount: number;
  readonly warningCount: number;
  /** The first 1,000 findings of each severity, with damage listed first. */
  readonly findings: readonly Finding[];
  readonly checked: CheckCounts;
}
