/*
 * The objects of a volume, for the services of its server (docs/protocols/objects.md).
 *
 * Every call ends after a commit or a check that began later than the call, so its result may be passed on to members. A call that drops
 * objects ends when those without readers are freed.
 */
import {
  LOCATED_EXTENTS_MAX,
  type LocatedExtents,
  type LocateRequest,
  type ObjectAttributes,
  type ObjectHead,
  ObjectRefusal,
  RecordExtentsReply,
  type RecordExtentsRequest,
  type StoreState,
} from "@holdfast/object-store";
import { NoSpaceError, type Operation, Refusal } from "@holdfast/volume";
import { RefusedError } from "../refusals.ts";
import type { ServiceContext } from "../service.ts";
import { withSpace } from "../space/with-space.ts";
import { nameCached } from "./naming.ts";
import type { ObjectChange, ObjectListener } from "./object-change.ts";
import { type Apply, type CommitsContext, type Committed, ObjectCommits } from "./object-commits.ts";
import { ObjectSpace } from "./object-space.ts";
import { Pins } from "./pins.ts";
import { Reaper } from "./reaper.ts";
import { type ExtentPlace, forgetExtent, recordExtents } from "./recording.ts";
import { knownStore } from "./stores.ts";
import { hasObjects, type ObjectTree } from "./tree/object-tree.ts";

type Context = CommitsContext & Pick<ServiceContext, "roster" | "sizes" | "log">;

/** The objects at one server. */
export class Objects {
  readonly pins: Pins = new Pins();
  readonly commits: ObjectCommits;
  readonly reaper: Reaper;
  readonly space: ObjectSpace;
  readonly #context: Context;

  constructor(context: Context) {
    this.#context = context;
    this.commits = new ObjectCommits(context, this.pins);
    this.reaper = new Reaper(context, this.commits);
    this.space = new ObjectSpace(context, this.commits.listeners);
  }

  /** True while blocks of objects, or of their tree, are being freed, or may be as soon as all pins are known. */
  get isSpaceComing(): boolean {
    const { committer, nodeSweep } = this.#context;
    return (
      this.reaper.isRunning ||
      !this.pins.isComplete ||
      (hasObjects(committer.committed) && nodeSweep() !== undefined)
    );
  }

  listen(listener: ObjectListener): void {
    this.commits.listeners.push(listener);
  }

  /** True if a member is known to have the object open. */
  isPinned(object: number): boolean {
    return this.pins.has(object);
  }

  /** The members that are known to have the object open. */
  holdersOf(object: number): readonly bigint[] {
    return this.pins.holdersOf(object);
  }

  /** Makes any number of look-ups at one moment, for the price of one check. */
  read<T>(look: (tree: ObjectTree) => Promise<T>): Promise<T> {
    return this.#context.committer.readCommitted((trees) => look(trees.objects));
  }

  stores(): Promise<readonly StoreState[]> {
    return this.read((tree) => tree.stores.list());
  }

  store(id: number): Promise<StoreState | undefined> {
    return this.read((tree) => tree.stores.get(id));
  }

  /** The object of a name. @throws {@link RefusedError} when there is no such store. */
  find(store: number, name: string): Promise<ObjectHead | undefined> {
    return this.read(async (tree) => tree.find((await knownStore(tree, store)).id, name));
  }

  head(object: number): Promise<ObjectHead | undefined> {
    return this.read((tree) => tree.head(object));
  }

  /** The name of a cached object; undefined if it has lost it. */
  nameOf(object: number): Promise<string | undefined> {
    return this.read(async (tree) => {
      const head = await tree.head(object);
      return head && (await tree.cachedName(head));
    });
  }

  /** One page of the extents in a range. @throws {@link RefusedError} when there is no such object. */
  locate(range: LocateRequest): Promise<LocatedExtents> {
    return this.read(async (tree) => {
      if ((await tree.head(range.object)) === undefined)
        throw new RefusedError(ObjectRefusal.unknownObject, `there is no object ${range.object}`);
      return await tree.extents.locate(range, LOCATED_EXTENTS_MAX);
    });
  }

  /** Up to `limit` cached objects of a store, pinned or not, the least recently used first. */
  leastUsed(store: number, limit: number): Promise<readonly ObjectHead[]> {
    return this.read(async (tree) => {
      const heads: ObjectHead[] = [];
      for await (const object of tree.byUse(store)) {
        if (heads.length >= limit) break;
        const head = await tree.head(object);
        if (head !== undefined) heads.push(head);
      }
      return heads;
    });
  }

  /** Blocks that objects may still take. */
  roomBlocks(): Promise<number> {
    return this.#context.committer.readCommitted((trees) => this.space.roomBlocks(trees));
  }

  /** Applies an operation of a member exactly once. */
  operate(rid: bigint, operation: Operation, apply: Apply<Uint8Array>): Promise<Uint8Array> {
    return this.#finish(
      this.commits.once(rid, operation, (change) => {
        this.checkPresent(rid);
        return apply(change);
      }),
    );
  }

  /** The same for an operation that needs space. It waits while space is being made. */
  grow(rid: bigint, operation: Operation, apply: Apply<Uint8Array>): Promise<Uint8Array> {
    return this.#withSpace(() =>
      this.operate(rid, operation, async (change) => {
        await this.space.checkGrowth(change.trees);
        return await apply(change);
      }),
    );
  }

  /** @throws {@link RefusedError} when a member has gone while its request waited: nothing would remove its new pin or draft. */
  checkPresent(rid: bigint): void {
    if (!this.#context.roster.isPresent(rid)) throw new RefusedError(Refusal.evicted, "the asker is gone");
  }

  /** See {@link recordExtents}. */
  async record(rid: bigint, request: RecordExtentsRequest): Promise<RecordExtentsReply> {
    const apply: Apply<Uint8Array> = async (change) =>
      RecordExtentsReply.encode(await recordExtents(change, rid, request));
    return RecordExtentsReply.decode(await this.grow(rid, request, apply));
  }

  /** See {@link nameCached}. */
  ensureCached(store: number, name: string, attributes: ObjectAttributes): Promise<ObjectHead> {
    return this.#withSpace(() =>
      this.#mutate(async (change) => {
        if ((await change.tree.find(store, name)) === undefined) await this.space.checkGrowth(change.trees);
        return await nameCached(change, { store, name, attributes });
      }),
    );
  }

  /** Replaces the note of an object, if it exists. */
  annotate(object: number, note: Uint8Array): Promise<void> {
    return this.#each([object], ({ tree }, head) =>
      tree.putHead({ ...head, attributes: { ...head.attributes, note } }),
    );
  }

  /** Records that cached objects were used just now. */
  touch(objects: Iterable<number>): Promise<void> {
    return this.#each(objects, ({ tree, nowMs }, head) => tree.touch(head, nowMs));
  }

  /** Drops cached objects, and resolves with the number of those that still had their names. */
  async evict(objects: Iterable<number>): Promise<number> {
    let count = 0;
    await this.#each(objects, async (change, head) => {
      const name = await change.tree.cachedName(head);
      if (name === undefined) return;
      await change.unname(head, name);
      count += 1;
    });
    return count;
  }

  /** See {@link forgetExtent}. */
  forget(place: ExtentPlace): Promise<boolean> {
    return this.#mutate((change) => forgetExtent(change, place));
  }

  /** Changes those of some objects that exist, in as few commits as possible. */
  async #each(
    objects: Iterable<number>,
    apply: (change: ObjectChange, head: ObjectHead) => Promise<void>,
  ): Promise<void> {
    const left = new Set(objects);
    while (left.size > 0) {
      await this.#mutate(async (change) => {
        for (const object of left) {
          if (!change.takeStep()) return;
          left.delete(object);
          const head = await change.tree.head(object);
          if (head !== undefined) await apply(change, head);
        }
      });
    }
  }

  /** A refusal waits for a commit (O9), which may free blocks before the wait for them begins. So one more attempt follows that wait. */
  async #withSpace<T>(change: () => Promise<T>): Promise<T> {
    try {
      return await withSpace(this.#context.compactor, false, change);
    } catch (error) {
      if (!(error instanceof NoSpaceError)) throw error;
      return await change();
    }
  }

  #mutate<T>(apply: Apply<T>): Promise<T> {
    return this.#finish(this.commits.mutate(apply));
  }

  async #finish<T>(committing: Promise<Committed<T>>): Promise<T> {
    const { value, dropped } = await committing;
    await this.reaper.free(dropped);
    return value;
  }
}
