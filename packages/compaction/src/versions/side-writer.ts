/*
 * Writes the segments that a job makes beside its outputs: old versions, and the remainders of its inputs if it ends early.
 *
 * They are allocated consecutively from the job's extents. Small ones share chunks: a chunk for each would take 256 KiB for every
 * snapshot that keeps a single old version. All others have their chunks to themselves, so that freeing them gives whole chunks.
 */
import {
  type ItemPosition,
  SEGMENT_BLOCKS_MIN,
  type SegmentExtent,
  type SegmentRef,
  SegmentWriter,
} from "@holdfast/segment";
import { CHUNK_BLOCKS } from "@holdfast/segment/stable";
import type { CompactionJob, CompactionOutput } from "../compaction-job.ts";
import { CompactionSpaceError } from "../errors.ts";
import { leastBlocksAt } from "../live-outputs.ts";
import { Pace } from "../pace.ts";
import { occupiedBlocks } from "../rewrite.ts";
import type { CompactionPorts } from "../ports.ts";
import { SHARING_BLOCKS } from "./aside.ts";
import { SPARE_IDS } from "./compaction-job-past.ts";

/** Rows in key order. */
interface Rows {
  readonly position: ItemPosition;
  nextSync(): boolean | undefined;
  next?(): Promise<boolean>;
}

/** The writer of one job. */
export class SideWriter {
  readonly #job: CompactionJob;
  readonly #ports: CompactionPorts;
  readonly #pace: Pace;
  readonly #grants: CompactionOutput[];
  /** Unused extents that start at a chunk boundary. */
  readonly #whole: SegmentExtent[] = [];
  /** Unused blocks in chunks that hold small segments. */
  readonly #shared: SegmentExtent[];
  #count = 0;

  /** @param grants - The job's unused extents. The list is shared with the writer of the job's outputs. */
  constructor(job: CompactionJob, ports: CompactionPorts, grants: CompactionOutput[]) {
    this.#job = job;
    this.#ports = ports;
    this.#pace = new Pace(ports);
    this.#grants = grants;
    this.#shared = job.outputs.filter(({ isShared }) => isShared === true).map(({ extent }) => extent);
  }

  /**
   * Writes all rows, into segments that have no level yet. No write is in flight after a failure.
   *
   * @param sharingBlocks - The approximate size of the rows in blocks, given only if they may share a chunk.
   */
  async write(rows: Rows, sharingBlocks?: number): Promise<SegmentRef[]> {
    const written: SegmentRef[] = [];
    let hasRow = rows.nextSync() ?? (await rows.next?.());
    while (hasRow === true) {
      this.#pace.check();
      const leastBlocks = Math.max(sharingBlocks ?? SEGMENT_BLOCKS_MIN, leastBlocksAt(rows.position));
      const shared = sharingBlocks === undefined ? undefined : takeFirst(this.#shared, leastBlocks);
      const extent = shared ?? this.#takeWhole(leastBlocks);
      const writer = this.#open(extent);
      try {
        while (hasRow === true && writer.addAt(rows.position)) {
          if (this.#pace.isDue()) await this.#pace.rest();
          hasRow = rows.nextSync() ?? (await rows.next?.());
        }
      } catch (error) {
        await writer.abandon();
        throw error;
      }
      const ref = await writer.finish();
      written.push(ref);
      const usedBlocks = ref.extent.lengthBlocks;
      if (shared === undefined) this.#whole.push(...partOf(extent, { from: occupiedBlocks(usedBlocks) }));
      if (sharingBlocks !== undefined && usedBlocks < SHARING_BLOCKS)
        this.#shared.push(...partOf(extent, { from: usedBlocks, to: CHUNK_BLOCKS }));
    }
    return written;
  }

  #takeWhole(leastBlocks: number): SegmentExtent {
    const begun = takeFirst(this.#whole, leastBlocks);
    if (begun !== undefined) return begun;
    const index = this.#grants.findLastIndex(({ extent }) => extent.lengthBlocks >= leastBlocks);
    const [grant] = index < 0 ? [] : this.#grants.splice(index, 1);
    if (grant === undefined) throw new CompactionSpaceError(this.#job.id, this.#job.outputs.length);
    return grant.extent;
  }

  #open(extent: SegmentExtent): SegmentWriter {
    const { device, fsid, rid: writer, term } = this.#ports;
    const { past, outputs } = this.#job;
    if (past === undefined || this.#count === SPARE_IDS)
      throw new CompactionSpaceError(this.#job.id, outputs.length);
    const id = past.firstId + BigInt(this.#count);
    this.#count += 1;
    return new SegmentWriter({
      device,
      fsid,
      writer,
      term,
      id,
      level: 0,
      extent,
      hasCuts: true,
    });
  }
}

function takeFirst(extents: SegmentExtent[], leastBlocks: number): SegmentExtent | undefined {
  const index = extents.findIndex(({ lengthBlocks }) => lengthBlocks >= leastBlocks);
  return index < 0 ? undefined : extents.splice(index, 1)[0];
}

function partOf(
  extent: SegmentExtent,
  { from, to = Infinity }: { readonly from: number; readonly to?: number },
): SegmentExtent[] {
  const lengthBlocks = Math.min(to, extent.lengthBlocks) - from;
  return lengthBlocks > 0 ? [{ start: extent.start + BigInt(from), lengthBlocks }] : [];
}
