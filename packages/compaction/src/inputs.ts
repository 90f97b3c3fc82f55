/* Cursors over the inputs of a job. If the job has `past` (information about snapshots), each row includes its cuts. */
import {
  type ItemPosition,
  type MergedCursor,
  type PositionedCursor,
  SegmentReader,
  type SegmentRef,
  concatenateCursors,
  mergeCursors,
} from "@holdfast/segment";
import { comparePositions, sinceAt } from "@holdfast/segment/stable";
import type { KeyRange } from "@holdfast/wire-format";
import { rangesOverlap } from "@holdfast/wire-format/stable";
import type { CompactionJob } from "./compaction-job.ts";
import { compareAge, compareFirst, hullOf, rangeOf } from "./manifest-view.ts";
import type { CompactionPorts } from "./ports.ts";
import { ASIDE_LEVEL } from "./versions/aside.ts";

const BY_AGE = { dropTombstones: false, isByAge: true };

/** The newest version of each key in the inputs. */
export function mergeInputs(job: CompactionJob, ports: CompactionPorts): MergedCursor {
  if (ports.input !== undefined) return mergeCursors([ports.input], BY_AGE);
  const mayOverlap = job.upperLevel === 0 || job.upperLevel === ASIDE_LEVEL;
  const runs = [...(mayOverlap ? chainsOf(job.upper) : [job.upper]), job.lower];
  return mergeCursors(
    runs.map((refs) => chainSegments(refs, { job, ports })),
    BY_AGE,
  );
}

/**
 * Groups segments that are adjacent in age and do not overlap, such as those of one flush, so that each group needs only
 * one cursor. Each cursor holds a block in memory, which may be a long value.
 */
function chainsOf(refs: readonly SegmentRef[]): SegmentRef[][] {
  const chains: SegmentRef[][] = [];
  for (const ref of refs) {
    const chain = chains.at(-1);
    if (chain?.every((other) => !rangesOverlap(rangeOf(other), rangeOf(ref))) === true) chain.push(ref);
    else chains.push([ref]);
  }
  return chains.map((chain) => chain.sort(compareFirst));
}

/** A cursor over the keys of `job.newer` within the range of a rewrite's inputs. It yields the oldest version of each key. */
export function newerKeys(job: CompactionJob, ports: CompactionPorts): PositionedCursor {
  const range = hullOf(job.upper);
  const levels = [...new Set(job.newer.map(({ level }) => level))].sort((a, b) => a - b);
  const runs = levels.flatMap((level) => {
    const refs = job.newer.filter((ref) => ref.level === level);
    return level === 0 ? chainsOf(refs.sort(compareAge)) : [refs.sort(compareFirst)];
  });
  return mergeCursors(
    runs.reverse().map((refs) => chainSegments(refs, { job, ports }, range)),
    BY_AGE,
  );
}

/** One cursor over disjoint segments in sequence. Each segment is opened only when it is reached. */
export function chainSegments(
  refs: readonly SegmentRef[],
  { job, ports }: { readonly job: CompactionJob; readonly ports: CompactionPorts },
  range?: KeyRange,
): PositionedCursor {
  return concatenateCursors(
    refs.map((ref) => async () => {
      const reader = await SegmentReader.open(ports.device, ports.fsid, ref);
      const keys = range ?? rangeOf(ref);
      return job.past === undefined ? reader.stream(keys) : reader.streamWithCuts(keys);
    }),
  );
}

/** Tests whether a newer segment shadows a key, so that a rewrite can omit it. Keys must be queried in ascending order. */
export class NewerKeys {
  readonly #cursor: PositionedCursor | undefined;
  #hasItem: boolean | undefined;

  constructor(job: CompactionJob, ports: CompactionPorts) {
    this.#cursor = job.newer.length === 0 ? undefined : newerKeys(job, ports);
    this.#hasItem = this.#cursor === undefined ? false : undefined;
  }

  /**
   * The `since` (a snapshot cut) of the row in a newer segment at which the last look-up stopped; 0 if there is none.
   */
  get since(): number {
    return this.#cursor === undefined ? 0 : sinceAt(this.#cursor.position);
  }

  /** True if a newer segment has this key; undefined if that takes I/O. */
  tryHas(position: ItemPosition): boolean | undefined {
    for (;;) {
      if (this.#cursor === undefined || this.#hasItem === false) return false;
      if (this.#hasItem === true) {
        const order = comparePositions(this.#cursor.position, position);
        if (order >= 0) return order === 0;
      }
      this.#hasItem = this.#cursor.nextSync();
      if (this.#hasItem === undefined) return undefined;
    }
  }

  async has(position: ItemPosition): Promise<boolean> {
    for (;;) {
      this.#hasItem = await this.#cursor?.next();
      const isThere = this.tryHas(position);
      if (isThere !== undefined) return isThere;
    }
  }
}
