/*
 * One page of a scan: copies of keys and values, packed into a few buffers, since a buffer per item would cost more than
 * everything else that a scan does.
 */
import { copyBytes } from "@holdfast/environment/internal";
import { copyKeyAt, copyWords, type ItemPosition, type PositionedCursor } from "@holdfast/segment/internal";
import { KEY_BYTES } from "@holdfast/wire-format/internal";
import type { ScanItem } from "../types/items.ts";

/** The maximum number of items in a page. Options may set a lower limit. */
export const SCAN_PAGE_ITEMS_MAX = 1024;

/** Bytes of keys and values after which a page is full, 256 KiB; one item may exceed it. */
export const SCAN_PAGE_BYTES_MAX = 262_144;

/** A page ends after this many skipped rows, so that the scan can yield to the event loop. */
export const OMITTED_ROWS_MAX = 8192;

/** The maximum number of items in a page that is only counted. */
const COUNTED_ITEMS_MAX = 4096;

/** A page without values takes little memory, so it ends only after it has passed this many bytes of them, 8 MiB. */
const PASSED_BYTES_MAX = 8_388_608;

/** Bytes of a buffer; a value longer than a quarter of it gets one of its own. */
const BUFFER_BYTES = 65_536;

/** Bytes of the first buffer: most scans find few items, and each item keeps its buffer alive. */
const FIRST_BUFFER_BYTES = 2048;

/** If the item limit suggests a page of at most this size, its whole buffer is allocated at once. */
const SMALL_PAGE_BYTES = 8192;

/** Below this, words are copied one by one, which is faster than making a view for a bulk copy. */
const BULK_COPY_BYTES = 256;

/** V8 keeps arrays up to this length in its heap. A longer one with memory of its own costs several times as much as a view. */
export const HEAP_ARRAY_BYTES_MAX = 64;

const EMPTY = new Uint8Array(0);
const EMPTY_VIEW = new DataView(EMPTY.buffer);

/**
 * What a scan gives out of its items.
 *
 *   copied   keys and values that the caller owns
 *   lent     values that the caller only reads, which saves copying them
 *   omitted  keys with empty values
 *   counted  {@link COUNTED} for each item. The last item of a page has a key behind which the scan can go on
 */
export type ScanValues = "copied" | "lent" | "omitted" | "counted";

/** Stands for an item that is only counted. */
export const COUNTED: ScanItem = { key: EMPTY, value: EMPTY };

/** Gathers the items of one page. */
export class Page {
  /** The items so far. */
  readonly items: ScanItem[] = [];
  /** Bytes of their keys and values, and of the values that were left out. */
  sizeBytes = 0;
  /** Rows that were left out. */
  omittedCount = 0;
  /** The key of the last row that was read, unless that is the key of the last item, or the page is the last. */
  readUpTo: Uint8Array | undefined;
  /** True if this is the last page of the scan. */
  isLast = false;
  readonly #bufferBytes: number;
  #buffer: Uint8Array = EMPTY;
  /** The buffer's ArrayBuffer. Creating a view from it costs half as much as `subarray`. */
  #memory: ArrayBufferLike = EMPTY_VIEW.buffer;
  #view: DataView = EMPTY_VIEW;
  #end = 0;

  /** @param itemsMax - The maximum number of items; a small page gets a small buffer. */
  constructor(itemsMax: number) {
    this.#bufferBytes = Math.min(BUFFER_BYTES, itemsMax * 256);
  }

  /** Copies the item at a cursor's position, which must not be a tombstone. */
  add(position: ItemPosition): void {
    const { row, rowOffset, valueLength, tails, tailOffset = 0, tailLength = 0 } = position;
    const keyBytes = KEY_BYTES + tailLength;
    const start = this.#reserve(keyBytes);
    copyWords(row, rowOffset, this.#view, start, KEY_BYTES);
    if (tailLength > 0 && tails !== undefined)
      copyWords(tails, tailOffset, this.#view, start + KEY_BYTES, tailLength);
    const key = new Uint8Array(this.#memory, start, keyBytes);
    this.items.push({ key, value: this.copyValue(position) });
    this.sizeBytes += keyBytes + valueLength;
  }

  /**
   * Like {@link add}, but borrows the value from a cache or a memtable if that memory stays valid. The value must not
   * be modified.
   */
  lend(position: ItemPosition): void {
    const { values, valueOffset, valueLength, tailLength = 0, isLasting = false } = position;
    if (!isLasting || KEY_BYTES + tailLength > HEAP_ARRAY_BYTES_MAX) return this.add(position);
    this.items.push({ key: copyKeyAt(position), value: viewOf(values, valueOffset, valueLength) });
    this.sizeBytes += KEY_BYTES + tailLength + valueLength;
  }

  /** Passes a row without its value, which counts as work all the same. @param item - Undefined to leave the row out. */
  pass({ valueLength }: ItemPosition, item: ScanItem | undefined): void {
    if (item === undefined) this.omittedCount += 1;
    else this.items.push(item);
    if (valueLength > 0) this.sizeBytes += valueLength;
  }

  /** A copy of a value in the memory of this page. */
  copyValue({ values: source, valueOffset: offset, valueLength: length }: ItemPosition): Uint8Array {
    if (length > BULK_COPY_BYTES && length * 4 > this.#bufferBytes)
      return copyBytes(viewOf(source, offset, length));
    const start = this.#reserve(length);
    if (length > BULK_COPY_BYTES) this.#buffer.set(viewOf(source, offset, length), start);
    else copyWords(source, offset, this.#view, start, length);
    return new Uint8Array(this.#memory, start, length);
  }

  #reserve(length: number): number {
    if (this.#end + length > this.#buffer.length) {
      const isTrial = this.#buffer === EMPTY && this.#bufferBytes > SMALL_PAGE_BYTES;
      const usualBytes = isTrial ? FIRST_BUFFER_BYTES : this.#bufferBytes;
      this.#buffer = new Uint8Array(Math.max(length, usualBytes));
      this.#memory = this.#buffer.buffer;
      this.#view = new DataView(this.#memory);
      this.#end = 0;
    }
    const start = this.#end;
    this.#end += length;
    return start;
  }
}

/** The next page of a cursor, without its deletions. @param shows - False for a row to leave out too. */
export async function readPage(
  cursor: PositionedCursor,
  itemsMax: number,
  shows?: (position: ItemPosition) => boolean | Promise<boolean>,
  values: ScanValues = "copied",
): Promise<Page> {
  const countMax = Math.min(itemsMax, values === "counted" ? COUNTED_ITEMS_MAX : SCAN_PAGE_ITEMS_MAX);
  const bytesMax = hasValues(values) ? SCAN_PAGE_BYTES_MAX : PASSED_BYTES_MAX;
  const page = new Page(countMax);
  let hasKey = true;
  while (page.items.length < countMax && page.sizeBytes < bytesMax && page.omittedCount < OMITTED_ROWS_MAX) {
    if (!(cursor.nextSync() ?? (await cursor.next()))) {
      page.isLast = true;
      return page;
    }
    const { position } = cursor;
    const answer = position.valueLength >= 0 && (shows?.(position) ?? true);
    const isShown = typeof answer === "boolean" ? answer : await answer;
    hasKey = isShown && values !== "counted";
    if (!hasKey) page.pass(position, isShown ? COUNTED : undefined);
    else if (values === "omitted") page.pass(position, { key: copyKeyAt(position), value: EMPTY });
    else if (values === "lent") page.lend(position);
    else page.add(position);
  }
  if (!hasKey) page.readUpTo = copyKeyAt(cursor.position);
  return page;
}

/** True if the items of such a scan have their values. */
export function hasValues(values: ScanValues | undefined): boolean {
  return values !== "omitted" && values !== "counted";
}

function viewOf(source: DataView, offset: number, length: number): Uint8Array {
  return new Uint8Array(source.buffer, source.byteOffset + offset, length);
}
