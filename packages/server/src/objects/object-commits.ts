/*
 * Commits changes of objects, frees what they drop, and tells listeners.
 *
 * An object is freed only while it has no pin (O5). Its head goes first, in the same change as that test, and an object without a head
 * cannot be pinned.
 * A refusal may rest on changes that are not committed yet, or on the tree of a deposed server (O9). So it waits for a commit or a check,
 * like any other answer.
 */
import type { Operation } from "@holdfast/volume";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import type { CoreContext } from "../core-context.ts";
import { Keeps } from "./keeps.ts";
import { ObjectChange, type ObjectListener } from "./object-change.ts";
import type { Pins } from "./pins.ts";

/** The body of a change. */
export type Apply<T> = (change: ObjectChange) => Promise<T>;

/** The result of a committed change. */
export interface Committed<T> {
  readonly value: T;
  /** Objects that the change dropped, and could not free completely. */
  readonly dropped: readonly number[];
}

/** The parts of the server that {@link ObjectCommits} uses. */
export interface CommitsContext extends Pick<
  CoreContext,
  "committer" | "operations" | "compactor" | "clock" | "onFatal"
> {
  /** The sweep of retained nodes that is under way. */
  readonly nodeSweep: () => Promise<void> | undefined;
}

/** Thrown to undo a change that has to wait for a sweep. */
const POSTPONED = new Error("the change waits for a sweep of retained nodes");

/** Commits all changes of the objects tree. */
export class ObjectCommits {
  readonly listeners: ObjectListener[] = [];
  readonly keeps: Keeps = new Keeps();
  readonly #context: CommitsContext;
  readonly #pins: Pins;

  constructor(context: CommitsContext, pins: Pins) {
    this.#context = context;
    this.#pins = pins;
  }

  /** Commits a change of the server's own. */
  mutate<T>(apply: Apply<T>): Promise<Committed<T>> {
    return this.#commit((change) => this.#context.committer.mutate(change), apply);
  }

  /** Commits an operation of a member, or gives the result that it had before. */
  once(rid: bigint, operation: Operation, apply: Apply<Uint8Array>): Promise<Committed<Uint8Array>> {
    return this.#commit((change) => this.#context.operations.once(rid, operation, change), apply);
  }

  /** True if no member can be reading an object. */
  mayFree(object: number): boolean {
    if (this.keeps.has(object)) return false;
    return this.#pins.isComplete && !this.#pins.has(object);
  }

  /** Frees what a change has dropped, as far as pins allow and the change has room. */
  async freeDropped(change: ObjectChange): Promise<void> {
    for (const object of change.dropped) {
      if (this.mayFree(object) && !(await freeSome(change, object))) return;
    }
  }

  /**
   * Notifies the listeners. An exception ends the reign: sent as a refusal, it would make a member believe that it still holds blocks
   * that are already recorded.
   */
  tell(news: (listener: ObjectListener) => void): void {
    try {
      for (const listener of this.listeners) news(listener);
    } catch (error) {
      this.#context.onFatal(error);
    }
  }

  async #commit<T>(
    commit: (change: (trees: VolumeTrees) => Promise<T>) => Promise<T>,
    apply: Apply<T>,
  ): Promise<Committed<T>> {
    const { committer, compactor, clock, nodeSweep } = this.#context;
    let change: ObjectChange | undefined;
    let value: T;
    try {
      value = await commit(async (trees) => {
        // Even a deletion copies nodes. On a full volume, deletions that outran the freeing of the originals would use up the reserves.
        if (nodeSweep() !== undefined && (await trees.roomFor("data")) === 0) throw POSTPONED;
        change = new ObjectChange(trees, Math.max(0, Math.floor(clock.wallMs())), this.keeps);
        const made = await apply(change);
        await this.freeDropped(change);
        await trees.checkRoomForCopies();
        return made;
      });
    } catch (refusal) {
      if (refusal !== POSTPONED) return await committer.readCommitted(() => Promise.reject(refusal));
      await nodeSweep();
      return await this.#commit(commit, apply);
    }
    if (change?.hasFreed === true) compactor.freed();
    for (const news of change?.news ?? []) this.tell(news);
    return { value, dropped: [...(change?.dropped ?? [])] };
  }
}

/** False if the change has no room for all extents of the object. */
async function freeSome(change: ObjectChange, object: number): Promise<boolean> {
  const { tree } = change;
  if (!change.takeStep()) return false;
  if (await tree.removeHead(object)) change.news.push((listener) => listener.onDropped?.(object));
  do {
    const extent = await tree.extents.removeFirst(object);
    if (extent === undefined) {
      await tree.dropped.delete(object);
      change.dropped.delete(object);
      return true;
    }
    await change.free(extent);
  } while (change.takeStep());
  return false;
}
