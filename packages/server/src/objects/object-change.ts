/* One change of the objects tree, with what has to follow its commit. If the change is undone, this is discarded with it. */
import type { ObjectExtent, ObjectHead, StoreState } from "@holdfast/object-store/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import type { Keeps } from "./keeps.ts";
import type { ObjectTree } from "./tree/object-tree.ts";

/** Callbacks that notify other services of changes to objects, each after the commit. */
export interface ObjectListener {
  /** Holes of a cached object were filled by the member `rid`. */
  onRecorded?(head: ObjectHead, extents: readonly ObjectExtent[], rid: bigint): void;
  /** A member has pinned an object. */
  onOpened?(head: ObjectHead): void;
  /** An object has lost its name. It remains while it is pinned. */
  onUnnamed?(head: ObjectHead): void;
  /** An object exists no more. */
  onDropped?(object: number): void;
  onStoreChanged?(store: number): void;
  onStoreDropped?(store: number): void;
  /** Asks for the eviction of this many blocks. Resolves with true if something was evicted. It must not wait for space itself. */
  shrink?(blocks: number): Promise<boolean>;
}

/** The most steps of bulk work in one change. Other changes wait meanwhile. */
const STEPS_PER_CHANGE = 512;

/** A change that is being made. */
export class ObjectChange {
  readonly trees: VolumeTrees;
  readonly tree: ObjectTree;
  readonly keeps: Keeps;
  /** Milliseconds since 1970. */
  readonly nowMs: number;
  readonly news: ((listener: ObjectListener) => void)[] = [];
  /** Dropped objects that this change is to free, and has not freed yet. */
  readonly dropped: Set<number> = new Set();
  #hasFreed = false;
  #stepCount = 0;

  constructor(trees: VolumeTrees, nowMs: number, keeps: Keeps) {
    this.keeps = keeps;
    this.trees = trees;
    this.tree = trees.objects;
    this.nowMs = nowMs;
  }

  /** True if blocks became free. */
  get hasFreed(): boolean {
    return this.#hasFreed;
  }

  /** Counts a step of bulk work. False if it has to wait for another change; the first step never does. */
  takeStep(): boolean {
    this.#stepCount += 1;
    return this.#stepCount === 1 || (this.#stepCount <= STEPS_PER_CHANGE && !this.trees.isCrowded);
  }

  /** Tells a continuous backup that a name is about to change. Caches are restored empty, so their objects do not count. */
  async noteForBackup(
    { id: store, settings }: StoreState,
    name: string,
    before: ObjectHead | undefined,
  ): Promise<void> {
    if (settings.origin === undefined && settings.note === undefined)
      await this.trees.datasets.backup.note({ type: "object", store, name, before });
  }

  /** Drops a named object. */
  async unname(head: ObjectHead, name: string): Promise<void> {
    this.keeps.note({ name, head });
    await this.tree.unname(head, name);
    this.dropped.add(head.id);
    this.news.push((listener) => listener.onUnnamed?.(head));
  }

  /** Drops a draft. False if `owner` has no such draft. */
  async abandon(owner: bigint, draft: number): Promise<boolean> {
    if (!(await this.tree.drafts.delete(owner, draft))) return false;
    await this.tree.dropped.add(draft);
    this.dropped.add(draft);
    return true;
  }

  /** Frees the blocks of an extent that has left the tree. */
  async free({ start, lengthBlocks }: ObjectExtent): Promise<void> {
    if (lengthBlocks === 0) return;
    await this.trees.free.add({ start, lengthBlocks });
    this.#hasFreed = true;
  }
}
