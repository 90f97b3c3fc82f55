/*
 * Builds the index of a segment: one entry for each data block, then their separators.
 *
 * A separator is the shortest start of a block's first key that is greater than the key before it. The bytes that all keys of the segment
 * share are left out, so a separator mostly has two or three bytes, however long the keys are.
 */
import {
  ENTRY_CHECKSUM,
  ENTRY_CUT_MAX,
  ENTRY_END_BLOCK,
  ENTRY_SEPARATOR_END,
  INDEX_ENTRY_BYTES,
} from "./format.ts";

/** What the index says of one data block. */
export interface IndexEntry {
  /** With the shared bytes; empty for the first block. */
  readonly separator: Uint8Array;
  /** Where the data block ends, in blocks from the start of the extent. */
  readonly endBlock: number;
  readonly checksum: number;
  readonly cutMax: number;
}

/** Collects entries in key order. */
export class IndexBuilder {
  readonly #entries: IndexEntry[] = [];
  #separatorBytes = 0;

  /** Entries so far. */
  get count(): number {
    return this.#entries.length;
  }

  add(entry: IndexEntry): void {
    this.#entries.push(entry);
    this.#separatorBytes += entry.separator.length;
  }

  /** Bytes of the index if all keys share `sharedBytes`. */
  sizeBytes(sharedBytes: number): number {
    return this.count * INDEX_ENTRY_BYTES + this.#separatorBytes - Math.max(0, this.count - 1) * sharedBytes;
  }

  /** Writes the index to the front of `target`. */
  write(target: Uint8Array, sharedBytes: number): void {
    const view = new DataView(target.buffer, target.byteOffset, target.length);
    let end = this.count * INDEX_ENTRY_BYTES;
    this.#entries.forEach(({ separator, endBlock, checksum, cutMax }, number) => {
      for (let at = sharedBytes; at < separator.length; at += 1, end += 1)
        target[end] = separator[at] as number;
      const entry = number * INDEX_ENTRY_BYTES;
      view.setUint32(entry + ENTRY_SEPARATOR_END, end, true);
      view.setUint32(entry + ENTRY_END_BLOCK, endBlock, true);
      view.setUint32(entry + ENTRY_CHECKSUM, checksum, true);
      view.setUint32(entry + ENTRY_CUT_MAX, cutMax, true);
    });
  }
}

/** Bytes at the front in which two keys agree. */
export function sharedBytesOf(a: Uint8Array, b: Uint8Array): number {
  let count = 0;
  while (count < a.length && a[count] === b[count]) count += 1;
  return count;
}
