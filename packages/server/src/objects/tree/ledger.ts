/*
 * The counters of the objects tree: ids, blocks, and the chunks of which objects own only a part.
 *
 * Items need whole chunks, so the remainder of such a chunk is of use to other objects only. The ledger finds these remainders.
 */
import { type Extent, extentEnd } from "@holdfast/alloc-extent/internal";
import type { BTree } from "@holdfast/btree";
import { ChunkEntry, ObjectKey, ObjectSection, ObjectTotals } from "@holdfast/object-store/internal";
import { CHUNK_BLOCKS } from "@holdfast/segment/internal";
import { keysUnder } from "./key-range.ts";

/** A chunk of which objects own some blocks, but not all. */
export interface SharedChunk {
  readonly chunk: Extent;
  readonly ownedBlocks: number;
}

const TOTALS_KEY = ObjectKey.of(ObjectSection.totals);
const CHUNKS = ObjectKey.of(ObjectSection.chunk);
const CHUNK = BigInt(CHUNK_BLOCKS);

/** Reads and writes the counters. */
export class Ledger {
  readonly #tree: BTree;

  constructor(tree: BTree) {
    this.#tree = tree;
  }

  async totals(): Promise<ObjectTotals> {
    const value = await this.#tree.get(TOTALS_KEY);
    return value === undefined ? { lastId: 0, blocks: 0, lastChunk: 0n } : ObjectTotals.decode(value);
  }

  /** An id that no committed record has used. */
  async nextId(): Promise<number> {
    const totals = await this.totals();
    const lastId = totals.lastId + 1;
    await this.#tree.put(TOTALS_KEY, ObjectTotals.encode({ ...totals, lastId }));
    return lastId;
  }

  /** Makes all later ids greater than `lastId`. */
  async skipIds(lastId: number): Promise<void> {
    const totals = await this.totals();
    if (lastId > totals.lastId) await this.#tree.put(TOTALS_KEY, ObjectTotals.encode({ ...totals, lastId }));
  }

  /** Counts blocks that objects have gained (1) or lost (-1). */
  async count(extent: Extent, sign: 1 | -1): Promise<void> {
    if (extent.lengthBlocks === 0) return;
    const [start, end] = [extent.start, extentEnd(extent)];
    const lastChunk = chunkOf(end - 1n);
    for (const chunk of new Set([chunkOf(start), lastChunk])) {
      const blocks = Math.min(CHUNK_BLOCKS, Number(end - chunk)) - Math.max(0, Number(start - chunk));
      if (blocks < CHUNK_BLOCKS) await this.#countInChunk(chunk, sign * blocks);
    }
    const { lastId, blocks } = await this.totals();
    const totals = { lastId, blocks: blocks + sign * extent.lengthBlocks, lastChunk };
    await this.#tree.put(TOTALS_KEY, ObjectTotals.encode(totals));
  }

  /** All shared chunks, beginning where objects last gained or lost blocks. */
  async *sharedChunks(): AsyncGenerator<SharedChunk, void, void> {
    const { lastChunk } = await this.totals();
    const before = lastChunk === 0n ? [] : [{ from: CHUNKS, to: chunkKey(lastChunk - 1n) }];
    for (const range of [keysUnder(CHUNKS, chunkKey(lastChunk)), ...before]) {
      for await (const { key, value } of this.#tree.scan(range))
        yield {
          chunk: { start: ObjectKey.word(key, 0), lengthBlocks: CHUNK_BLOCKS },
          ...ChunkEntry.decode(value),
        };
    }
  }

  async #countInChunk(chunk: bigint, gainedBlocks: number): Promise<void> {
    const key = chunkKey(chunk);
    const value = await this.#tree.get(key);
    // Neither an empty nor a full chunk has an entry, so the count is kept modulo the length of a chunk.
    const before = value === undefined ? 0 : ChunkEntry.decode(value).ownedBlocks;
    const ownedBlocks = (before + gainedBlocks + CHUNK_BLOCKS) % CHUNK_BLOCKS;
    if (ownedBlocks === 0) await this.#tree.delete(key);
    else await this.#tree.put(key, ChunkEntry.encode({ ownedBlocks }));
  }
}

function chunkOf(block: bigint): bigint {
  return block - (block % CHUNK);
}

function chunkKey(start: bigint): Uint8Array {
  return ObjectKey.of(ObjectSection.chunk, [start]);
}
