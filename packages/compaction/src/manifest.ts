/*
 * The manifest on the volume: a tree that says which segments make up the store.
 * Its entries are described in manifest-entries.ts.
 *
 * The caller decides when the tree is committed, and takes a snapshot of it around a change that may fail half-way.
 */
import { BTree } from "@holdfast/btree";
import { Mutex } from "@holdfast/environment";
import type { SegmentRef } from "@holdfast/segment";
import type { KeyRange } from "@holdfast/wire-format";
import { LAST_KEY, equalBytes, rangesOverlap } from "@holdfast/wire-format/stable";
import { entriesOf, placeBound, placeOf, segmentsOf } from "./manifest-entries.ts";
import { ManifestView, compareFirst, rangeOf } from "./manifest-view.ts";
import { ACCEPTANCES } from "./sorted-runs/run-entries.ts";
import { StoredSortedRuns } from "./sorted-runs/stored-runs.ts";

/** The methods that the manifest needs from its tree. */
export type ManifestTree = Pick<BTree, "get" | "put" | "delete" | "scan">;

/** The list of segments, stored in a tree. Its changes, lists and views run one at a time, in the order of their calls. */
export class Manifest {
  readonly runs: StoredSortedRuns;
  readonly #tree: ManifestTree;
  readonly #turns: Mutex = new Mutex();

  constructor(tree: ManifestTree) {
    this.#tree = tree;
    this.runs = new StoredSortedRuns(tree);
  }

  /** An empty manifest that stores nothing. */
  static inMemory(): Manifest {
    return new Manifest(BTree.inMemory());
  }

  /**
   * Adds a segment. A level-0 segment that has no order yet becomes the newest of all on that level.
   *
   * @returns The segment as it was recorded.
   */
  add(ref: SegmentRef): Promise<SegmentRef> {
    return this.#turns.run(async () => {
      const entered = ref.level === 0 && ref.order === 0n ? { ...ref, order: await this.nextOrder() } : ref;
      for (const { key, value } of entriesOf(entered)) await this.#tree.put(key, value);
      return entered;
    });
  }

  /**
   * Runs several calls under the mutex, so that no list or view shows a part of their changes. `calls` must use the
   * manifest that it is given.
   */
  inOneTurn<T>(calls: (manifest: Manifest) => Promise<T>): Promise<T> {
    return this.#turns.run(() => calls(new Manifest(this.#tree)));
  }

  /** Removes a segment. Resolves with false if the segment was not in the manifest. */
  remove(ref: SegmentRef): Promise<boolean> {
    return this.#turns.run(() => this.#remove(ref));
  }

  async #remove(ref: SegmentRef): Promise<boolean> {
    const removal = await this.runs.removalOf(ref);
    if (removal !== undefined) {
      await this.runs.apply(removal);
      return true;
    }
    for (const { key } of entriesOf(ref)) if (!(await this.#tree.delete(key))) return false;
    return true;
  }

  /** True if the manifest contains exactly this segment, with all fields equal. */
  async has(ref: SegmentRef): Promise<boolean> {
    for (const { key, value } of entriesOf(ref)) {
      const found = await this.#tree.get(key);
      if (found === undefined) return (await this.runs.removalOf(ref)) !== undefined;
      if (!equalBytes(found, value)) return false;
    }
    return true;
  }

  /** All segments outside runs, or those of one level, by level, first key and id. */
  list(level?: number): Promise<SegmentRef[]> {
    return this.#turns.run(() => this.#list(level));
  }

  #list(level?: number): Promise<SegmentRef[]> {
    return this.#read(
      level === undefined
        ? { to: Uint8Array.of(ACCEPTANCES) }
        : { from: Uint8Array.of(level), to: placeBound(level, LAST_KEY, 0xff) },
    );
  }

  /** Segments of one level, outside runs, that overlap `range`, by first key. */
  async overlapping(level: number, range: KeyRange): Promise<SegmentRef[]> {
    const from = level === 0 ? Uint8Array.of(0) : await this.#placeBefore(level, range);
    const refs = await this.#read({ from, to: placeBound(level, range.end, 0xff) });
    return refs.filter((ref) => rangesOverlap(rangeOf(ref), range));
  }

  /**
   * The whole manifest in memory.
   *
   * @throws {@link ManifestError} `ERR_HOLDFAST_MANIFEST_CORRUPT` when an entry breaks the rules.
   */
  view(): Promise<ManifestView> {
    return this.#turns.run(async () => {
      const runs = { removed: [], added: await this.runs.list() };
      return ManifestView.EMPTY.changed({ removed: [], added: await this.#list(), runs });
    });
  }

  /**
   * A value for a new segment's `order`, by which level 0 is sorted by age. It is greater than that of all segments on
   * level 0 and of all accepted runs.
   */
  async nextOrder(): Promise<bigint> {
    let newest = 0n;
    for (const { order } of [...(await this.#list(0)), ...(await this.runs.accepted())])
      if (order > newest) newest = order;
    return newest + 1n;
  }

  /**
   * The tree key at which a search for overlaps starts. A level's segments are disjoint, so only the last one that
   * starts before the range can reach into it.
   */
  async #placeBefore(level: number, range: KeyRange): Promise<Uint8Array> {
    const place = placeOf(placeBound(level, range.start, 0));
    for await (const { key } of this.#tree.scan({ from: Uint8Array.of(level), to: place, reverse: true }))
      return placeOf(key);
    return place;
  }

  async #read(range: { readonly from?: Uint8Array; readonly to?: Uint8Array }): Promise<SegmentRef[]> {
    return (await segmentsOf(this.#tree.scan(range))).sort((a, b) => a.level - b.level || compareFirst(a, b));
  }
}
