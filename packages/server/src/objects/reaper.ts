/*
 * Finishes work that exceeds one commit: frees large or pinned objects, empties dropped stores, and drops the drafts of members that are
 * gone.
 *
 * All of this work is marked in the tree, and the last step removes the mark (O7). Any server can continue it, and steps may be repeated.
 * A failure delays freeing and nothing else, so items stay available on a volume whose objects tree has a damaged leaf.
 */
import {
  type Cancel,
  defer,
  doublingPause,
  HoldfastError,
  invariant,
  utf8,
} from "@holdfast/environment/internal";
import { ObjectKey } from "@holdfast/object-store/internal";
import type { CoreContext } from "../core-context.ts";
import type { ObjectChange } from "./object-change.ts";
import type { Apply, ObjectCommits } from "./object-commits.ts";
import { type PausedContext, PausedWriters } from "./paused-writers.ts";
import { hasObjects } from "./tree/object-tree.ts";

/** Bounds of the pause before failed work is tried again. */
const RETRY_MS = 1000;
const RETRY_MAX_MS = 60_000;

/** Dropped objects that one change takes up. */
const OBJECTS_PER_CHANGE = 256;

type Context = Pick<CoreContext, "committer" | "compactor" | "clock" | "log" | "onFatal"> & PausedContext;

/** The reaper of one server. None of its promises rejects. */
export class ObjectReaper {
  /** Members whose drafts may still be published. */
  readonly writers: Set<bigint> = new Set();
  readonly #context: Context;
  readonly #commits: ObjectCommits;
  readonly #paused: PausedWriters;
  /** Dropped objects that wait for their readers. */
  readonly #waiting: Set<number> = new Set();
  #runningCount = 0;
  #failureCount = 0;
  #cancelRetry: Cancel | undefined;
  #isSweeping = false;
  #isSweepDue = false;
  #isClosed = false;

  constructor(context: Context, commits: ObjectCommits) {
    this.#context = context;
    this.#commits = commits;
    this.#paused = new PausedWriters(context, () => this.sweep());
  }

  /** True while blocks may become free without any further event. */
  get isRunning(): boolean {
    return this.#runningCount > 0;
  }

  /** Frees dropped objects. Those that are pinned are freed later. */
  async free(objects: readonly number[]): Promise<void> {
    if (objects.length > 0) await this.#run(() => this.#free(objects));
  }

  /** Called with objects that have lost their last pin. Frees each one that was dropped. */
  released(objects: readonly number[]): Promise<void> {
    return this.free(objects.filter((object) => this.#waiting.has(object)));
  }

  /** Drops and frees the objects of a dropped store. If a backup still lists it, that is left to the sweep after its keep. */
  emptyStore(store: number): Promise<void> {
    return this.#run(() => this.#repeat((change) => this.#dropFromStore(change, store)));
  }

  /** Does all marked work in the background. */
  sweep(): void {
    if (this.#isClosed || !hasObjects(this.#context.committer.committed)) return;
    this.#isSweepDue = true;
    if (this.#isSweeping) return;
    this.#isSweeping = true;
    void this.#run(async () => {
      using _ = defer(() => (this.#isSweeping = false));
      while (this.#isSweepDue) await this.#sweepOnce();
    });
  }

  /** Sweeps only if drafts are kept for evicted members, whose receipts may have changed. */
  sweepPaused(): void {
    if (!this.#paused.isEmpty) this.sweep();
  }

  close(): void {
    this.#paused.close();
    this.#isClosed = true;
    this.#cancelRetry?.();
  }

  async #sweepOnce(): Promise<void> {
    this.#isSweepDue = false;
    await this.#repeat((change) => this.#dropOrphans(change));
    await this.#repeat((change) => this.#takeUpDropped(change));
    await this.#repeat(async (change) => {
      for await (const mark of change.tree.droppedStores.keys()) {
        const store = Number(ObjectKey.word(mark, 0));
        if (change.keeps.hasStore(store)) continue;
        await this.#dropFromStore(change, store);
        return true;
      }
      return false;
    });
    this.#failureCount = 0;
  }

  /** Commits steps until one says that no work is left. */
  async #repeat(step: Apply<boolean>): Promise<void> {
    for (let hasMore = true; hasMore;) {
      const { value, dropped } = await this.#commits.mutate(step);
      await this.#free(dropped);
      hasMore = value;
    }
  }

  async #free(objects: readonly number[]): Promise<void> {
    for (let left = objects; ;) {
      const due = left.filter((object) => this.#isDue(object));
      if (due.length === 0) return;
      const { dropped } = await this.#commits.mutate(async (change) => {
        for (const object of due) change.dropped.add(object);
      });
      left = dropped;
    }
  }

  /** True if a dropped object can be freed now. Otherwise it is remembered. */
  #isDue(object: number): boolean {
    const isDue = this.#commits.mayFree(object);
    if (isDue) this.#waiting.delete(object);
    else this.#waiting.add(object);
    return isDue;
  }

  async #dropOrphans(change: ObjectChange): Promise<boolean> {
    const paused = new Set<bigint>();
    for await (const mark of change.tree.drafts.keys()) {
      const owner = ObjectKey.word(mark, 0);
      if (this.writers.has(owner)) continue;
      if (await this.#paused.mayReturn(change.trees, owner)) paused.add(owner);
      else if (change.takeStep()) await change.abandon(owner, Number(ObjectKey.word(mark, 1)));
      else return true;
    }
    this.#paused.keepOnly(paused);
    return false;
  }

  async #takeUpDropped(change: ObjectChange): Promise<boolean> {
    for await (const mark of change.tree.dropped.keys()) {
      const object = Number(ObjectKey.word(mark, 0));
      if (this.#isDue(object)) change.dropped.add(object);
      if (change.dropped.size === OBJECTS_PER_CHANGE) return true;
    }
    return false;
  }

  async #dropFromStore(change: ObjectChange, store: number): Promise<boolean> {
    const { tree, keeps } = change;
    if (keeps.hasStore(store)) return false;
    for await (const { name, object } of tree.names.scan(store)) {
      if (!change.takeStep()) return true;
      const head = await tree.head(object);
      invariant(head !== undefined, "each name has an object");
      await change.unname(head, utf8.decode(name));
      await this.#commits.freeDropped(change);
    }
    while (await tree.missing.removeFirst(store)) if (!change.takeStep()) return true;
    await tree.droppedStores.delete(store);
    return false;
  }

  async #run(work: () => Promise<void>): Promise<void> {
    this.#runningCount += 1;
    try {
      await work();
    } catch (error) {
      this.#failed(error);
    }
    this.#runningCount -= 1;
    // Make the requests that wait for space retry.
    if (!this.#isClosed) this.#context.compactor.lookForWork();
  }

  #failed(error: unknown): void {
    const { committer, clock, log, onFatal } = this.#context;
    // The next server starts from the marks.
    if (this.#isClosed || committer.isStopped) return;
    if (!(error instanceof HoldfastError)) return onFatal(error);
    if (this.#cancelRetry !== undefined) return;
    log.warn({ event: "objects.freeing-waits", err: error }, "the space of dropped objects comes back later");
    this.#failureCount += 1;
    this.#cancelRetry = clock.at(
      clock.now() + doublingPause(this.#failureCount, RETRY_MS, RETRY_MAX_MS),
      () => {
        this.#cancelRetry = undefined;
        this.sweep();
      },
    );
  }
}
