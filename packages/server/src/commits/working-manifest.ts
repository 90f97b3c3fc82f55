/*
 * The server's manifest: its tree, and a view in memory that every change of the tree is applied to.
 *
 * The view is read from the device once in a reign. That takes long on a large volume, so commits go on meanwhile: the view is made of the
 * tree of the last flush and the changes since.
 */
import type { BTree, NodeReader } from "@holdfast/btree";
import {
  Manifest,
  type ManifestChange,
  ManifestMirror,
  type ManifestView,
  type SortedRunChange,
  type SortedRunRecord,
} from "@holdfast/compaction";
import { type Clock, invariant } from "@holdfast/environment";
import type { SegmentRef } from "@holdfast/segment";
import { BlockError, type BlockRef, type KeyRange } from "@holdfast/wire-format";

/** Changes since the last commit, newest first; also the snapshot of a {@link WorkingManifest}. */
export interface PendingChanges {
  readonly change: ManifestChange;
  readonly earlier: PendingChanges | undefined;
  /** The manifest with this change, once it was asked for. */
  view?: ManifestView;
}

/** A manifest whose in-memory view is updated incrementally. */
export class WorkingManifest {
  /** Called when segments with expiring items are read or added, and again when members can see them. */
  onLifetimes: () => void = () => {};
  readonly #stored: Manifest;
  readonly #reader: NodeReader;
  /** The root to which {@link #pending} applies, and its view once it is loaded. */
  #root: BlockRef;
  #base: ManifestView | undefined;
  #pending: PendingChanges | undefined;
  #loading: Promise<void> | undefined;
  /** The changes that were written while the view is being read. */
  #missed: ManifestChange[] | undefined;
  #hasNewLifetimes = false;

  constructor(tree: BTree, reader: NodeReader) {
    this.#stored = new Manifest(tree);
    this.#reader = reader;
    this.#root = tree.root;
  }

  /** The manifest with all changes so far; undefined before {@link load} has ended. */
  get current(): ManifestView | undefined {
    if (this.#base === undefined) return undefined;
    const unseen: PendingChanges[] = [];
    let seen = this.#pending;
    for (; seen !== undefined && seen.view === undefined; seen = seen.earlier) unseen.push(seen);
    let view = seen?.view ?? this.#base;
    for (const pending of unseen.reverse()) {
      view = view.changed(pending.change);
      pending.view = view;
    }
    return view;
  }

  /** Reads the view unless that was done. Changes and commits may go on during the call. */
  async load(clock?: Pick<Clock, "yield">): Promise<void> {
    if (this.#base !== undefined) return;
    this.#loading ??= this.#read(new ManifestMirror(this.#reader, clock)).finally(() => {
      this.#loading = undefined;
    });
    await this.#loading;
  }

  async view(): Promise<ManifestView> {
    await this.load();
    const view = this.current;
    invariant(view !== undefined, "a manifest that is loaded has a view");
    return view;
  }

  async add(ref: SegmentRef): Promise<SegmentRef> {
    const entered = await this.#stored.add(ref);
    this.#pending = { change: { removed: [], added: [entered] }, earlier: this.#pending };
    this.#notice([entered]);
    return entered;
  }

  async remove(ref: SegmentRef): Promise<boolean> {
    const removal = await this.#stored.runs.removalOf(ref);
    if (removal !== undefined) {
      await this.changeRuns(removal);
      return true;
    }
    const wasThere = await this.#stored.remove(ref);
    if (wasThere) this.#pending = { change: { removed: [ref], added: [] }, earlier: this.#pending };
    return wasThere;
  }

  /** Stages segments, or takes staged ones out. */
  async changeRuns(runs: SortedRunChange): Promise<void> {
    await this.#stored.runs.apply(runs);
    this.#pending = { change: { removed: [], added: [], runs }, earlier: this.#pending };
  }

  /** Makes the staged segments of a run the newest source of level 0, with rows of this cut. */
  async accept(run: bigint, cut: number): Promise<void> {
    const staged = (await this.view()).staged.get(run);
    if (staged === undefined) return;
    this.#notice(staged.slice(0));
    await this.changeRuns({ removed: [], added: [{ run, cut, order: await this.#stored.nextOrder() }] });
  }

  has(ref: SegmentRef): Promise<boolean> {
    return this.#stored.has(ref);
  }

  list(level?: number): Promise<SegmentRef[]> {
    return this.#stored.list(level);
  }

  /** The staged and accepted runs, which {@link list} leaves out. */
  runRecords(): Promise<SortedRunRecord[]> {
    return this.#stored.runs.list();
  }

  overlapping(level: number, range: KeyRange): Promise<SegmentRef[]> {
    return this.#stored.overlapping(level, range);
  }

  /** The state for {@link restore}; the caller takes the tree's snapshot with it. */
  snapshot(): PendingChanges | undefined {
    return this.#pending;
  }

  /** Undoes the changes since the snapshot; no {@link written} may lie between. */
  restore(snapshot: PendingChanges | undefined): void {
    this.#pending = snapshot;
  }

  /** The tree with all changes so far is on the device, under this root. */
  written(root: BlockRef): void {
    if (this.#missed !== undefined)
      for (const change of oldestFirst(this.#pending)) this.#missed.push(change);
    this.#base = this.current;
    this.#pending = undefined;
    this.#root = root;
  }

  /** All changes so far are committed. */
  recorded(): void {
    if (this.#hasNewLifetimes) this.onLifetimes();
    this.#hasNewLifetimes = false;
  }

  #notice(refs: readonly SegmentRef[]): void {
    if (refs.every(({ firstEndMs }) => firstEndMs === undefined)) return;
    this.#hasNewLifetimes = true;
    this.onLifetimes();
  }

  async #read(mirror: ManifestMirror): Promise<void> {
    while (this.#base === undefined) {
      const missed: ManifestChange[] = [];
      this.#missed = missed;
      try {
        const view = await mirror.follow(this.#root);
        this.#base = missed.reduce((older, change) => older.changed(change), view);
        for (const level of view.levels) this.#notice(level);
      } catch (error) {
        // A read can meet a freed node only if the manifest has changed meanwhile. Otherwise the error is real.
        if (!(error instanceof BlockError) || missed.length === 0) throw error;
      } finally {
        this.#missed = undefined;
      }
    }
  }
}

function oldestFirst(newest: PendingChanges | undefined): readonly ManifestChange[] {
  const changes: ManifestChange[] = [];
  for (let pending = newest; pending !== undefined; pending = pending.earlier) changes.push(pending.change);
  return changes.reverse();
}
