/*
 * Writes the live outputs of a job, and decides which deletions go.
 */
import { type ItemPosition, type SegmentRef, SegmentWriter, leastSegmentBlocks } from "@holdfast/segment";
import { comparePositions, cutAt, noPosition, sinceAt } from "@holdfast/segment/stable";
import type { Key } from "@holdfast/wire-format";
import { KEY_BYTES } from "@holdfast/wire-format/stable";
import { CompactionSpaceError } from "./errors.ts";
import type { CompactionJob, CompactionOutput } from "./job.ts";
import { rangeOf } from "./manifest-view.ts";
import type { CompactionPorts } from "./run.ts";
import { datasetsIn } from "./versions/aside.ts";
import { basesBetween, countBases, newestWithin } from "./versions/bases.ts";
import type { RowBases } from "./versions/row-bases.ts";

/** The output segments of a job, one after another; those behind the split on the upper level. */
export class OutputRun {
  readonly #job: CompactionJob;
  readonly #ports: CompactionPorts;
  readonly #finished: SegmentRef[] = [];
  /** The key after which items stay on the upper level; undefined when all go down or the split was passed. */
  #split: ItemPosition | undefined;
  #level: number;
  #dropTombstones: boolean;
  #writer: SegmentWriter | undefined;
  /** Grants in which no segment was begun. */
  readonly grants: CompactionOutput[];
  readonly #bases: RowBases | undefined;
  /** The range of the bases for which the open segment keeps deletions. */
  #keptFor = { firstCut: Infinity, lastCut: 0 };

  /** @param bases - For a job with a past; the caller keeps them at the row that it adds. */
  constructor(job: CompactionJob, ports: CompactionPorts, bases?: RowBases) {
    this.#bases = bases;
    this.#job = job;
    this.grants = job.outputs.filter(({ isShared }) => isShared !== true);
    this.#ports = ports;
    this.#split = job.splitAfter === undefined ? undefined : positionOf(job.splitAfter);
    this.#level = job.isRewrite ? job.upperLevel : job.upperLevel + 1;
    this.#dropTombstones = job.dropTombstones;
  }

  /** Takes the item if the open segment has room; false: it is not in and belongs into the next segment. */
  add(position: ItemPosition): boolean {
    if (this.#isBehindSplit(position)) return false;
    if (this.#dropTombstones && position.valueLength < 0) return this.#addLastDeletion(position);
    return this.#writer?.addAt(position) ?? false;
  }

  /** Closes the open segment and puts the item first into another one. */
  async addToNext(position: ItemPosition): Promise<void> {
    await this.#closeSegment();
    if (this.#isBehindSplit(position)) {
      this.#split = undefined;
      this.#level = this.#job.upperLevel;
      // What stays above may still hide something below it.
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
    this.add(position);
  }

  async finish(): Promise<SegmentRef[]> {
    await this.#closeSegment();
    return this.#finished;
  }

  async abandon(): Promise<void> {
    await this.#writer?.abandon();
  }

  /** V9: a deletion with nothing below it stays exactly if a base lies within the versions that it stands for. */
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
    this.#finished.push({ ...ref, ...this.#takeKeptDeletions(ref), order: orderOf(this.#job, ref.level) });
  }
}

/** The least extent, in blocks, for a segment that begins with this row. */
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
 * The age of an output. What stays on level 0 takes the age of the oldest input: every segment between it and the
 * newest input is newer than what it overlaps of the older inputs, and overlaps none of the newer ones.
 */
export function orderOf(job: CompactionJob, level: number): bigint {
  return level === 0 ? (job.upper.at(-1)?.order ?? 0n) : 0n;
}
