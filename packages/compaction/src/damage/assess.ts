/*
 * Determines which rows a damaged segment has lost (docs/internals/protocols/damage.md).
 *
 * Each key that a lost row may have gets a deletion in its place, so no older version reappears (V18). The deletion has the lowest cut
 * that the row can have had, so every snapshot that saw the row sees the deletion.
 */
import type { BlockDevice } from "@holdfast/environment";
import {
  cutsOf,
  type Gap,
  type ItemCuts,
  type ItemPosition,
  Salvage,
  SegmentReader,
  type SegmentRef,
  StaleSegmentError,
} from "@holdfast/segment";
import { isBadRead, keyAt, seqAt } from "@holdfast/segment/stable";
import type { Key, KeyRange } from "@holdfast/wire-format";
import { compareBytes } from "@holdfast/wire-format/stable";
import { type ManifestView, rangeOf } from "../manifest-view.ts";
import { ASIDE_LEVEL, datasetOf, groupCutOf } from "../versions/aside.ts";
import type { VolumeBases } from "../versions/bases.ts";

/** The dependencies and options of an assessment. */
export interface AssessmentPorts {
  readonly device: BlockDevice;
  readonly fsid: bigint;
  /** Reads the newest manifest, and the bases (snapshots and bookmarks) from the same time or later. */
  readonly look: () => Promise<{ readonly view: ManifestView; readonly bases: VolumeBases | undefined }>;
  /** Lets other work run. It throws to end the assessment. */
  readonly pause: () => Promise<void>;
  /** If true, a segment that reads as sound is assessed too. Its blocks may be intact only in the page cache. */
  readonly includesSound?: boolean;
}

/** The readers that may have needed a lost row: the dataset itself, and the snapshots with `since < their cut ≤ cut`. */
export interface Readers extends ItemCuts {
  readonly isLive: boolean;
}

/** A key that belongs, or may belong, to a lost row. */
export interface LostKey {
  readonly key: Key;
  readonly gap: Gap;
  readonly readers: Readers;
  /** The cuts of the deletion that takes its place. */
  readonly deletion: ItemCuts;
}

/** The damage of one segment. */
export interface Assessment {
  readonly salvage: Salvage;
  /** The lost keys, in key order. */
  readonly keys: readonly LostKey[];
  /** The number of lost rows whose keys could not be determined. */
  readonly unknownCount: number;
  /** For each gap, the readers that may have needed a lost row whose key is not certain. */
  readonly unknownReaders: ReadonlyMap<Gap, Readers>;
  /** True if the damage may affect more than {@link LOST_KEYS_MAX} keys. `keys` then lacks the older ones, and no repair is possible. */
  readonly isTooWide: boolean;
}

/**
 * Bounds the memory of an assessment. Only a segment without a filter comes near it, because every older key in its
 * range then counts as lost.
 */
export const LOST_KEYS_MAX = 250_000;

/** The maximum number of attempts while compactions keep replacing the segments around the damaged one. */
const ATTEMPTS_MAX = 32;

const ROWS_PER_ITERATION = 2048;

/** Assesses the damage of a segment. Returns undefined if the segment is sound, or not in the manifest. */
export async function assessSegment(id: bigint, ports: AssessmentPorts): Promise<Assessment | undefined> {
  for (let attempt = 1; ; attempt += 1) {
    const { view, bases } = await ports.look();
    const ref = segmentWith(view, id);
    const salvage = ref && (await Salvage.of(ports.device, ports.fsid, ref));
    if (salvage === undefined || (salvage.isSound && ports.includesSound !== true)) return undefined;
    const others = new OtherVersions(salvage, ports);
    await others.read(view);
    // The blocks of a segment that was compacted meanwhile may have been reused. That looks like damage and would hide
    // older versions, so the manifest is checked again.
    const later = await ports.look();
    const gone = [salvage.ref, ...others.damaged.keys()].find(
      (bad) => segmentWith(later.view, bad.id) === undefined,
    );
    if (gone === undefined) return assessmentOf(salvage, others, bases);
    if (attempt === ATTEMPTS_MAX)
      throw new StaleSegmentError(`merges keep replacing the segments around segment ${id}`, {
        segment: gone.id,
        block: gone.extent.start,
      });
  }
}

/** All segments: those on the levels, and those kept only for snapshots. */
export function segmentsOf(view: ManifestView): readonly SegmentRef[] {
  return [...view.levels.flat(), ...view.groups.segments()];
}

function segmentWith(view: ManifestView, id: bigint): SegmentRef | undefined {
  return segmentsOf(view).find((ref) => ref.id === id);
}

/** A summary of the versions of one key in the other segments. */
interface RowVersions {
  readonly key: Key;
  /** The least `since` of the newer rows. */
  until: number;
  /** The greatest cut of the older rows. */
  olderCut?: number;
  /** The key's rows that were set aside for snapshots, each with the cut of its group. */
  readonly aside: { readonly cut: number; readonly group: number }[];
}

class OtherVersions {
  readonly byKey: Map<string, RowVersions> = new Map();
  /** Other segments that are damaged too, so that only their intact rows were read. */
  readonly damaged: Map<SegmentRef, Salvage> = new Map();
  /** The damaged live segments that are newer, and older, than the assessed one. */
  readonly damagedNewer: Salvage[] = [];
  readonly damagedOlder: Salvage[] = [];
  readonly #salvage: Salvage;
  readonly #ports: AssessmentPorts;
  #rowCount = 0;

  constructor(salvage: Salvage, ports: AssessmentPorts) {
    this.#salvage = salvage;
    this.#ports = ports;
  }

  async read(view: ManifestView): Promise<void> {
    const { ref, gaps } = this.#salvage;
    const isAside = ref.level === ASIDE_LEVEL;
    for (const { range } of gaps) {
      const live = view.sourcesIn(range);
      const place = isAside ? -1 : live.findIndex(({ id }) => id === ref.id);
      for (const other of live.slice(0, Math.max(0, place)))
        await this.#each(other, range, (versions, { since }) => {
          versions.until = Math.min(versions.until, since);
        });
      for (const other of live.slice(place + 1))
        await this.#each(other, range, (versions, { cut }) => {
          // If the damaged segment was set aside, only live rows below its group's cut are older. The rest have
          // replaced its row.
          if (!isAside || cut < groupCutOf(ref)) versions.olderCut = Math.max(versions.olderCut ?? 0, cut);
        });
      for (const [index, other] of live.entries()) {
        const salvage = this.damaged.get(other);
        if (salvage !== undefined) (index < place ? this.damagedNewer : this.damagedOlder).push(salvage);
      }
      for (const other of view.groups.segments())
        if (
          other.id !== ref.id &&
          compareBytes(other.first, range.end) <= 0 &&
          compareBytes(range.start, other.last) <= 0
        )
          await this.#each(
            other,
            range,
            ({ aside }, { cut }) => void aside.push({ cut, group: groupCutOf(other) }),
          );
    }
  }

  async #each(
    ref: SegmentRef,
    range: KeyRange,
    note: (of: RowVersions, cuts: ItemCuts) => void,
  ): Promise<void> {
    const { device, fsid, pause } = this.#ports;
    const visit = (position: ItemPosition): boolean => {
      const versions = this.#versionsOf(keyAt(position), range);
      if (versions !== undefined) note(versions, cutsOf(ref, seqAt(position)));
      this.#rowCount += 1;
      return this.#rowCount % ROWS_PER_ITERATION === 0;
    };
    try {
      const rows = (await SegmentReader.open(device, fsid, ref)).stream(range);
      while (rows.nextSync() ?? (await rows.next())) if (visit(rows.position)) await pause();
    } catch (error) {
      if (!isBadRead(error)) throw error;
      const salvage = this.damaged.get(ref) ?? (await Salvage.of(device, fsid, ref));
      this.damaged.set(ref, salvage);
      for await (const row of salvage.soundRows()) if (visit(row)) await pause();
    }
  }

  #versionsOf(key: Key, { start, end }: KeyRange): RowVersions | undefined {
    if (!this.#salvage.mayHaveLost(key) || this.byKey.size > LOST_KEYS_MAX) return undefined;
    if (compareBytes(key, start) < 0 || compareBytes(key, end) > 0) return undefined;
    const name = nameOf(key);
    return this.byKey.getOrInsertComputed(name, () => noVersions(Uint8Array.from(key)));
  }
}

function nameOf(key: Key): string {
  return String.fromCharCode(...key);
}

function noVersions(key: Key): RowVersions {
  return { key, until: Infinity, aside: [] };
}

function assessmentOf(
  salvage: Salvage,
  { byKey, damagedNewer, damagedOlder }: OtherVersions,
  bases: VolumeBases | undefined,
): Assessment {
  const { ref } = salvage;
  const isTooWide = byKey.size > LOST_KEYS_MAX;
  // A part of the list helps nobody, and describing it takes much memory.
  if (isTooWide) byKey.clear();
  const isAside = ref.level === ASIDE_LEVEL;
  const lastCut = isAside ? groupCutOf(ref) : Infinity;
  const unknownReaders = new Map(
    salvage.gaps.map((gap) => [gap, { isLive: !isAside, since: leastCutIn(salvage, gap), cut: lastCut }]),
  );
  const lost = salvage.identify(Array.from(byKey.values(), ({ key }) => key));
  for (const key of lost.known) byKey.getOrInsertComputed(nameOf(key), () => noVersions(key));
  const keys: LostKey[] = [];
  for (const [name, versions] of byKey) {
    // A small heap has no room for both lists.
    byKey.delete(name);
    const { key, olderCut, aside } = versions;
    const gap = salvage.gapAt(key);
    if (gap === undefined || !lost.mayInclude(key)) continue;
    const [hasAllNewer, hasAllOlder] = [damagedNewer, damagedOlder].map((others) =>
      others.every((other) => !other.mayHaveLost(key)),
    );
    const until = Math.min(versions.until, lastCut);
    // An older row is in the group of a snapshot taken before the lost row was written (V2). Only the comparison with
    // `until` distinguishes it from a newer row.
    const before = aside.filter(({ group }) =>
      isAside ? group < until : group <= until && hasAllNewer === true,
    );
    const cut = Math.max(
      unknownReaders.get(gap)?.since ?? 0,
      olderCut ?? 0,
      ...before.map(({ group }) => group),
    );
    const snapshots = bases?.get(datasetOf(key))?.snapshots ?? [];
    const isSeen = bases === undefined || snapshots.some((snapshot) => cut < snapshot && snapshot <= until);
    // `since` must cover the versions between the older row and the lost one. Otherwise a merge would give the older
    // row to a snapshot that sees such a version.
    const between = aside.map((row) => row.cut).filter((each) => each >= (olderCut ?? Infinity));
    const since = olderCut === undefined && hasAllOlder === true ? 0 : Math.min(cut, ...between);
    // A bookmark before the newer row needs to know that the key had a version (V14).
    const deletion = { since, cut: isSeen || isAside || until === Infinity ? cut : Math.max(cut, until) };
    keys.push({ key, gap, readers: { isLive: until === Infinity, since: cut, cut: until }, deletion });
  }
  keys.sort((a, b) => compareBytes(a.key, b.key));
  return { salvage, keys, unknownCount: lost.unknownCount, unknownReaders, isTooWide };
}

/** The lowest cut of the rows in a gap, found by binary search with the segment's index. */
function leastCutIn({ ref, reader }: Salvage, { numbers }: Gap): number {
  let high = ref.cuts?.max ?? 0;
  let low = ref.cuts?.isFixed === false ? (ref.cuts.min ?? 0) : high;
  if (reader === undefined) return low;
  const own = new Set(numbers);
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if (reader.blocksIn(rangeOf(ref), 0, middle + 1).some((number) => own.has(number))) high = middle;
    else low = middle + 1;
  }
  return low;
}
