/*
 * Fetches some of a segment's data blocks, in rising order. Neighbours share one read. Several reads are under way at once, because
 * scattered blocks would otherwise cost the device's latency each.
 */
import type { DataBlock } from "./data-block.ts";
import type { BlockSource } from "./read-ahead.ts";
import { type BlockRun, Scratch, type StoredBlocks } from "./stored-blocks.ts";

/** One batch has at most so many reads, and ends with the block that reaches so many bytes. */
const BATCH_READS_MAX = 32;
const BATCH_BYTES_MAX = 524_288;

/** The first batch is short: a merge of many sources begins all of them, and may need little of each. */
const FIRST_BATCH_BYTES = 131_072;

/** The chosen blocks. */
export class ChangedBlocks implements BlockSource {
  readonly #blocks: StoredBlocks;
  readonly #wanted: readonly number[];
  readonly #scratch: Scratch = new Scratch();
  #runs: readonly BlockRun[] = [];
  #passedCount = 0;

  constructor(blocks: StoredBlocks, wanted: readonly number[]) {
    this.#blocks = blocks;
    this.#wanted = wanted;
  }

  firstFrom(number: number): number | undefined {
    while ((this.#wanted[this.#passedCount] ?? number) < number) this.#passedCount += 1;
    return this.#wanted[this.#passedCount];
  }

  peek(number: number): DataBlock | undefined {
    const run = this.#runOf(number);
    if (run !== undefined) return this.#blocks.blockIn(run, number);
    return this.#blocks.cached(number) ?? this.#blocks.tryRead(number, this.#scratch);
  }

  async load(number: number): Promise<DataBlock> {
    if (this.#runOf(number) === undefined)
      this.#runs = await Promise.all(this.#batch().map(({ from, to }) => this.#blocks.readRun(from, to)));
    // The page cache may be out of date; only the device can show that a block is stale.
    return this.peek(number) ?? (await this.#blocks.load(number));
  }

  #runOf(number: number): BlockRun | undefined {
    return this.#runs.find(({ from, to }) => from <= number && number <= to);
  }

  #batch(): readonly Omit<BlockRun, "bytes">[] {
    const reads: { from: number; to: number }[] = [];
    let leftBytes = this.#runs.length === 0 ? FIRST_BATCH_BYTES : BATCH_BYTES_MAX;
    for (const number of this.#wanted.slice(this.#passedCount)) {
      if (leftBytes <= 0) break;
      const last = reads.at(-1);
      if (last?.to === number - 1) last.to = number;
      else if (reads.length < BATCH_READS_MAX) reads.push({ from: number, to: number });
      else break;
      leftBytes -= this.#blocks.sizeOf(number);
    }
    return reads;
  }
}
