/*
 * The objects of a volume, for the services of its server (docs/internals/protocols/objects.md).
 *
 * Every call ends after a commit or a check that began later than the call, so its result may be passed on to members. A call that drops
 * objects ends when those without readers are freed.
 */
import {
  LOCATED_EXTENTS_MAX,
  type LocatedExtents,
  type LocateRequest,
  ObjectRefusal,
} from "@holdfast/object-store/internal";
import { NoSpaceError, type Operation, Refusal } from "@holdfast/volume/internal";
import { RefusedError } from "../refusals.ts";
import type { CoreContext } from "../core-context.ts";
import { withSpace } from "../space/with-space.ts";
import type { ObjectListener } from "./object-change.ts";
import { type Apply, type CommitsContext, ObjectCommits } from "./object-commits.ts";
import { ObjectSpace } from "./object-space.ts";
import type { PausedContext } from "./paused-writers.ts";
import { Pins } from "./pins.ts";
import { ObjectReaper } from "./reaper.ts";
import { hasGrowingTree } from "../commits/volume-trees.ts";
import type { ObjectTree } from "./tree/object-tree.ts";

type Context = CommitsContext & Pick<CoreContext, "roster" | "sizes" | "log"> & PausedContext;

/** The objects at one server. */
export class Objects {
  readonly pins: Pins = new Pins();
  readonly commits: ObjectCommits;
  readonly reaper: ObjectReaper;
  readonly space: ObjectSpace;
  readonly #context: Context;

  constructor(context: Context) {
    this.#context = context;
    this.commits = new ObjectCommits(context, this.pins);
    this.reaper = new ObjectReaper(context, this.commits);
    this.space = new ObjectSpace(context, this.commits.listeners);
  }

  /** True while blocks of objects, or of their tree, are being freed, or may be as soon as all pins are known. */
  get isSpaceComing(): boolean {
    const { committer, nodeSweep } = this.#context;
    return (
      this.reaper.isRunning ||
      !this.pins.isComplete ||
      (hasGrowingTree(committer.committed) && nodeSweep() !== undefined)
    );
  }

  listen(listener: ObjectListener): void {
    this.commits.listeners.push(listener);
  }

  /** True if a member is known to have the object open. */
  isPinned(object: number): boolean {
    return this.pins.has(object);
  }

  /** Makes any number of look-ups at one moment, for the price of one check. */
  read<T>(look: (tree: ObjectTree) => Promise<T>): Promise<T> {
    return this.#context.committer.readCommitted((trees) => look(trees.objects));
  }

  /** One page of the extents in a range. @throws {@link RefusedError} when there is no such object. */
  locate(range: LocateRequest): Promise<LocatedExtents> {
    return this.read(async (tree) => {
      if ((await tree.head(range.object)) === undefined)
        throw new RefusedError(ObjectRefusal.unknownObject, `there is no object ${range.object}`);
      return await tree.extents.locate(range, LOCATED_EXTENTS_MAX);
    });
  }

  /** Applies an operation of a member exactly once. */
  async operate(rid: bigint, operation: Operation, apply: Apply<Uint8Array>): Promise<Uint8Array> {
    const { value, dropped } = await this.commits.once(rid, operation, (change) => {
      this.checkPresent(rid);
      return apply(change);
    });
    await this.reaper.free(dropped);
    return value;
  }

  /** Like {@link operate}, for an operation that needs space. It waits while space is being made. */
  async grow(
    rid: bigint,
    operation: Operation & { readonly mayGrow?: boolean | undefined },
    apply: Apply<Uint8Array>,
  ): Promise<Uint8Array> {
    const { committer, compactor } = this.#context;
    const reclaimer = operation.mayGrow === true ? { reclaim: () => committer.settleFreed() } : compactor;
    const attempt = (): Promise<Uint8Array> =>
      this.operate(rid, operation, async (change) => {
        await this.space.checkGrowth(change.trees);
        return await apply(change);
      });
    try {
      return await withSpace(reclaimer, false, attempt);
    } catch (error) {
      if (!(error instanceof NoSpaceError)) throw error;
      // Try once more: the refusal waited for a commit (O9), which may have freed blocks before the wait for space began.
      return await attempt();
    }
  }

  /** @throws {@link RefusedError} when a member has gone while its request waited: nothing would remove its new pin or draft. */
  checkPresent(rid: bigint): void {
    if (!this.#context.roster.isPresent(rid))
      throw new RefusedError(Refusal.evicted, "the requester is gone");
  }
}
