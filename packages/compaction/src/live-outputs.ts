/* Writes the live outputs of a job, and decides which deletions are dropped. */
import { invariant } from "@holdfast/environment";
import { type ItemPosition, type SegmentRef, SegmentWriter, leastSegmentBlocks } from "@holdfast/segment";
import { comparePositions, cutAt, noPosition, sinceAt } from "@holdfast/segment/stable";
import type { Key } from "@holdfast/wire-format";
import { compareBytes, KEY_BYTES } from "@holdfast/wire-format/stable";
import type { CompactionJob, CompactionOutput } from "./compaction-job.ts";
import { CompactionSpaceError } from "./errors.ts";
import { rangeOf } from "./manifest-view.ts";
import type { CompactionPorts } from "./ports.ts";
import { datasetsIn } from "./versions/aside.ts";
import { basesBetween, countBases, newestWithin } from "./versions/bases.ts";
import type { RowBases } from "./versions/row-bases.ts";

/** Writes the output segments of a job in sequence. Keys after `splitAfter` go to segments on the upper level. */
export class LiveOutputs {
  readonly #job: CompactionJob;
  readonly #ports: CompactionPorts;
  readonly #finished: SegmentRef[] = [];
  /** The key after which items stay on the upper level; undefined when all go down or the split was passed. */
  #split: ItemPosition | undefined;
  #level: number;
  #dropTombstones: boolean;
  #writer: SegmentWriter | undefined;
  /** The granted extents that are still unused. */
  readonly grants: CompactionOutput[];
  readonly #bases: RowBases | undefined;
  /** The range of cuts of the snapshots and bookmarks for which the open segment keeps deletions. */
  #keptFor = { firstCut: Infinity, lastCut: 0 };

  /** @param bases - Required for a job with `past`. The caller must call its `visit` for each row before adding the row. */
  constructor(job: CompactionJob, ports: CompactionPorts, bases?: RowBases) {
    this.#bases = bases;
    this.#job = job;
    this.grants = job.outputs.filter(({ isShared }) => isShared !== true);
    this.#ports = ports;
    this.#split = job.splitAfter === undefined ? undefined : positionOf(job.splitAfter);
    this.#level = job.isRewrite ? job.upperLevel : job.upperLevel + 1;
    this.#dropTombstones = job.dropTombstones;
  }

  /** Adds an item to the open segment. Returns false if the item must go into the next segment instead. */
  add(position: ItemPosition): boolean {
    if (this.#isBehindSplit(position)) return false;
    if (this.#dropTombstones && position.valueLength < 0) return this.#addLastDeletion(position);
    return this.#writer?.addAt(position) ?? false;
  }

  /** Closes the open segment, and starts a new one with this item. */
  async addToNext(position: ItemPosition): Promise<void> {
    await this.#closeSegment();
    if (this.#isBehindSplit(position)) {
      this.#split = undefined;
      this.#level = this.#job.upperLevel;
      // Tombstones that stay on the upper level may still shadow older versions below.
      this.#dropTombstones = false;
    }
    const leastBlocks = leastBlocksAt(position);
    const grant = this.grants.find(({ extent }) => extent.lengthBlocks >= leastBlocks);
    if (grant === undefined) throw new CompactionSpaceError(this.#job.id, this.#job.outputs.length);
    this.grants.splice(this.grants.indexOf(grant), 1);
    const { device, fsid, rid, term } = this.#ports;
    this.#writer = new SegmentWriter({
      device,
      fsid,
      writer: rid,
      term,
      id: grant.id,
      level: this.#level,
      extent: grant.extent,
      hasCuts: this.#bases !== undefined,
    });
    const isAdded = this.add(position);
    invariant(isAdded, "a new segment has room for its first item");
  }

  async finish(): Promise<SegmentRef[]> {
    await this.#closeSegment();
    return this.#finished;
  }

  async abandon(): Promise<void> {
    await this.#writer?.abandon();
  }

  /**
   * A deletion with no older data below it is kept only if a snapshot or bookmark lies within its range of cuts, or
   * might do so (V9).
   */
  #addLastDeletion(position: ItemPosition): boolean {
    if (this.#bases === undefined) return true;
    const base = newestWithin(this.#bases.all, { since: sinceAt(position), cut: cutAt(position) });
    if (base === undefined && this.#bases.isKnown) return true;
    if (this.#writer?.addAt(position) !== true) return false;
    this.#keptFor.firstCut = Math.min(this.#keptFor.firstCut, base ?? Infinity);
    this.#keptFor.lastCut = Math.max(this.#keptFor.lastCut, base ?? 0);
    return true;
  }

  #takeKeptDeletions(ref: SegmentRef): Pick<SegmentRef, "keptDeletions"> {
    const cuts = this.#keptFor;
    if (this.#bases === undefined || cuts.lastCut === 0) return {};
    this.#keptFor = { firstCut: Infinity, lastCut: 0 };
    const bases = basesBetween(this.#bases.ofJob, datasetsIn(rangeOf(ref)));
    return { keptDeletions: { ...cuts, baseCount: countBases(bases, cuts) } };
  }

  #isBehindSplit(position: ItemPosition): boolean {
    const split = this.#split;
    return split !== undefined && comparePositions(position, split) > 0;
  }

  async #closeSegment(): Promise<void> {
    const writer = this.#writer;
    if (writer === undefined) return;
    const ref = await writer.finish();
    this.#writer = undefined;
    const previous = this.#finished.at(-1);
    invariant(
      previous === undefined || compareBytes(previous.last, ref.first) < 0,
      "outputs are disjoint and in key order",
    );
    this.#finished.push({ ...ref, ...this.#takeKeptDeletions(ref), order: orderOf(this.#job, ref.level) });
  }
}

/** The smallest extent, in blocks, for a segment that begins with this row. */
export function leastBlocksAt({ tailLength = 0, valueLength }: ItemPosition): number {
  return leastSegmentBlocks(tailLength + Math.max(0, valueLength));
}

function positionOf(key: Key): ItemPosition {
  const view = new DataView(key.buffer, key.byteOffset, key.length);
  return Object.assign(noPosition(), {
    row: view,
    tails: view,
    tailOffset: KEY_BYTES,
    tailLength: key.length - KEY_BYTES,
  });
}

/**
 * The `order` (age) of an output. An output on level 0 takes that of the oldest input. This is safe: any other segment
 * with an age among those of the inputs is newer than every input that it overlaps.
 */
export function orderOf(job: CompactionJob, level: number): bigint {
  return level === 0 ? (job.upper.at(-1)?.order ?? 0n) : 0n;
}
