/*
 * The extents of objects, by offset.
 *
 * An appended draft keeps its extents under its own id, and the object gets one entry that refers to them. An append of any size therefore
 * fits one commit. A draft has no such entries itself.
 */
import type { BTree } from "@holdfast/btree";
import {
  type LocatedExtents,
  type LocateRequest,
  type ObjectExtent,
  ObjectKey,
  ObjectSection,
  RangeEntry,
} from "@holdfast/object-store/internal";
import { compareBytes } from "@holdfast/wire-format/internal";
import { firstOf } from "./key-range.ts";
import type { Ledger } from "./ledger.ts";

/** Reads and writes extents. The caller takes their blocks from a grant, and frees them. */
export class StoredExtents {
  readonly #tree: BTree;
  readonly #ledger: Ledger;

  constructor(tree: BTree, ledger: Ledger) {
    this.#tree = tree;
    this.#ledger = ledger;
  }

  /** The first `countMax` extents that overlap a range. */
  async locate(range: LocateRequest, countMax: number): Promise<LocatedExtents> {
    const extents: ObjectExtent[] = [];
    for await (const extent of this.#overlapping(range)) {
      if (extents.length === countMax) return { extents, end: extent.offset };
      extents.push(extent);
    }
    return { extents, end: range.end };
  }

  /** The first extent that overlaps a range. */
  firstIn(range: LocateRequest): Promise<ObjectExtent | undefined> {
    return firstOf(this.#overlapping(range));
  }

  async add(object: number, extent: ObjectExtent): Promise<void> {
    await this.#tree.put(extentKey(object, extent.offset), RangeEntry.encode({ extent, draft: 0 }));
    await this.#ledger.count(extent, 1);
  }

  /** Makes the extents of a draft a part of an object, from `offset` on. */
  attach(
    object: number,
    { draft, offset }: { readonly draft: number; readonly offset: number },
  ): Promise<void> {
    return this.#tree.put(extentKey(object, offset), RangeEntry.encode({ draft }));
  }

  /** Removes an extent that {@link add} gave to this object. */
  async remove(object: number, extent: ObjectExtent): Promise<void> {
    await this.#tree.delete(extentKey(object, extent.offset));
    await this.#ledger.count(extent, -1);
  }

  /** Removes the first extent of an object; undefined if none is left. */
  async removeFirst(object: number): Promise<ObjectExtent | undefined> {
    const all = { from: extentKey(object, 0), to: extentKey(object, Number.MAX_SAFE_INTEGER) };
    for await (const { key, value } of this.#tree.scan(all)) {
      const { extent, draft } = RangeEntry.decode(value);
      if (extent !== undefined) await this.remove(object, extent);
      const removed = extent ?? (await this.removeFirst(draft));
      if (removed !== undefined) return removed;
      await this.#tree.delete(key);
    }
    return undefined;
  }

  async *#overlapping({ object, start, end }: LocateRequest): AsyncGenerator<ObjectExtent, void, void> {
    if (end <= start) return;
    const first = extentKey(object, 0);
    const before = start === 0 ? undefined : await this.#tree.floor(extentKey(object, start));
    const from = before !== undefined && compareBytes(before.key, first) > 0 ? before.key : first;
    for await (const { key, value } of this.#tree.scan({ from, to: extentKey(object, end - 1) })) {
      const { extent, draft } = RangeEntry.decode(value);
      if (extent !== undefined) {
        if (extent.offset + extent.bytes > start) yield extent;
        continue;
      }
      const base = Number(ObjectKey.word(key, 1));
      const within = { object: draft, start: Math.max(0, start - base), end: end - base };
      for await (const inner of this.#overlapping(within)) yield { ...inner, offset: base + inner.offset };
    }
  }
}

function extentKey(object: number, offset: number): Uint8Array {
  return ObjectKey.of(ObjectSection.object, [object, offset]);
}
