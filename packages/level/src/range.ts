import type { Bytes, DatasetScanOptions as ScanOptions } from "@holdfast/item-store";
import { bufferOf, KEY_BYTES_MAX, storedKey } from "./formats.ts";

/** A range as abstract-level passes it on. */
export interface RangeOptions {
  readonly gt?: Bytes;
  readonly gte?: Bytes;
  readonly lt?: Bytes;
  readonly lte?: Bytes;
  readonly reverse: boolean;
}

type ScanExtent = Required<Pick<ScanOptions, "limit" | "expectedItems" | "signal">>;

const ZERO = Buffer.alloc(1);
const BEYOND_ALL_KEYS = Buffer.alloc(KEY_BYTES_MAX + 1, 0xff);

/** The stored keys from `low` up to but without `high`, and the direction in which they are read. */
export class Range {
  readonly low: Buffer;
  readonly high: Buffer;
  readonly isReverse: boolean;

  private constructor({ low, high, isReverse }: Pick<Range, "low" | "high" | "isReverse">) {
    this.low = low;
    this.high = high;
    this.isReverse = isReverse;
  }

  /** `gte` and `lte` take precedence over `gt` and `lt`. */
  static of({ gt, gte, lt, lte, reverse }: RangeOptions): Range {
    let [low, high]: [Buffer, Buffer] = [ZERO, BEYOND_ALL_KEYS];
    if (gt !== undefined) low = successor(boundOf(gt));
    if (gte !== undefined) low = boundOf(gte);
    if (lt !== undefined) high = boundOf(lt);
    if (lte !== undefined) high = successor(boundOf(lte));
    return new Range({ low, high, isReverse: reverse });
  }

  has(key: Uint8Array): boolean {
    return this.low.compare(key) <= 0 && this.high.compare(key) > 0;
  }

  /** The rest of the range, starting at a Level key. Undefined if the key is outside the range. */
  from(target: Bytes): Range | undefined {
    const key = boundOf(target);
    if (!this.has(key)) return undefined;
    return this.isReverse ? this.#below(successor(key)) : this.#above(key);
  }

  /** Splits the range in its reading direction: into the part up to and including `key`, and the rest. */
  splitAfter(key: Uint8Array): readonly [Range, Range] {
    const border = this.isReverse ? Buffer.from(key) : successor(key);
    const [below, above] = [this.#below(border), this.#above(border)];
    return this.isReverse ? [above, below] : [below, above];
  }

  /** Options for a scan that covers all keys of the range, and at most one more key at each end. */
  scan({ limit, expectedItems, signal }: ScanExtent): ScanOptions {
    const { low, high, isReverse } = this;
    const from = cut(low);
    // The options are written as two literals, because a spread would cost a short scan a tenth of its time.
    return high === BEYOND_ALL_KEYS
      ? { from, reverse: isReverse, limit, expectedItems, signal }
      : { from, to: cut(high), reverse: isReverse, limit, expectedItems, signal };
  }

  #below(high: Buffer): Range {
    return new Range({ low: this.low, high, isReverse: this.isReverse });
  }

  #above(low: Buffer): Range {
    return new Range({ low, high: this.high, isReverse: this.isReverse });
  }
}

function boundOf(key: Bytes): Buffer {
  return bufferOf(storedKey(key));
}

function successor(key: Uint8Array): Buffer {
  const next = Buffer.allocUnsafe(key.length + 1);
  next.set(key);
  next[key.length] = 0;
  return next;
}

function cut(bound: Buffer): Buffer {
  return bound.length > KEY_BYTES_MAX ? bound.subarray(0, KEY_BYTES_MAX) : bound;
}
