/*
 * Collects the versions that a job sets aside, one pile for each snapshot of the current dataset, and writes them as segments (V8).
 *
 * A pile gets its blocks when its size is known. So a job needs no extent and no open segment for each snapshot.
 */
import { BLOCK_BYTES } from "@holdfast/environment";
import type { ItemPosition, SegmentRef } from "@holdfast/segment";
import { RowBuffer } from "@holdfast/segment/stable";
import { SHARING_BLOCKS, inGroup } from "./aside.ts";
import { PILED_BYTES_MAX, PILE_END_BLOCKS, PILE_REF_BYTES } from "./compaction-job-past.ts";
import type { SideWriter } from "./side-writer.ts";

interface Pile {
  readonly rows: RowBuffer;
  /** How much the pile counts towards `pilesMax`. Long keys weigh more, because the segment's reference holds two keys. */
  weight: number;
}

/** Buffers and writes the old versions of one job. */
export class Piles {
  readonly written: SegmentRef[] = [];
  readonly #writer: SideWriter;
  readonly #piles: Map<number, Pile> = new Map();
  #heldBytes = 0;
  #begunCount = 0;

  constructor(writer: SideWriter) {
    this.#writer = writer;
  }

  /** The weighted number of piles so far, including those already written. */
  get begunCount(): number {
    return this.#begunCount;
  }

  /** True when {@link writeLargest} should be awaited. */
  get isHeavy(): boolean {
    return this.#heldBytes > PILED_BYTES_MAX;
  }

  /** Copies a row into the pile of a snapshot. */
  add(snapshot: number, position: ItemPosition): void {
    const pile = this.#piles.getOrInsertComputed(snapshot, () => ({ rows: new RowBuffer(), weight: 0 }));
    const weight = Math.max(pile.weight, 1 + Math.round((2 * (position.tailLength ?? 0)) / PILE_REF_BYTES));
    this.#begunCount += weight - pile.weight;
    pile.weight = weight;
    this.#heldBytes += pile.rows.add(position);
  }

  async writeLargest(): Promise<void> {
    const [largest] = [...this.#piles].sort(([, a], [, b]) => b.rows.sizeBytes - a.rows.sizeBytes);
    if (largest !== undefined) await this.#write(...largest);
  }

  async writeAll(): Promise<void> {
    for (const [snapshot, pile] of this.#piles) await this.#write(snapshot, pile);
  }

  async #write(group: number, { rows }: Pile): Promise<void> {
    this.#piles.delete(group);
    this.#heldBytes -= rows.sizeBytes;
    const blocks = Math.floor(rows.sizeBytes / BLOCK_BYTES) + PILE_END_BLOCKS;
    for (const ref of await this.#writer.write(rows, blocks < SHARING_BLOCKS ? blocks : undefined))
      this.written.push(inGroup(ref, group));
  }
}
