/*
 * Takes the notices of living processes that writes of their former reigns or memberships have ended (docs/internals/protocols/leaving.md).
 *
 * A member that has ended is evicted at once: it reads nothing, so its lease need not expire. Its program still runs, so its named locks
 * keep their lease. The answer follows the release; an interrupted request starts again at the next server.
 */
import { type Extent, extentEnd } from "@holdfast/alloc-extent/internal";
import { DrainNotice, EMPTY_BODY, Refusal } from "@holdfast/volume/internal";
import type { Committer } from "../../commits/committer.ts";
import { RefusedError } from "../../refusals.ts";
import type { Fencing } from "./fencing.ts";

/** Options of {@link SelfRelease}. */
export interface SelfReleaseOptions {
  /** The server's own member. */
  readonly own: bigint;
  readonly committer: Committer;
  readonly fencing: Fencing;
  /** Begins to remove a member that has ended, unless that is under way. */
  readonly remove: (rid: bigint) => void;
}

/** Handles drain notices. */
export class SelfRelease {
  readonly #options: SelfReleaseOptions;
  /** Resolves when the grants of former servers are in quarantine. */
  readonly #opened: PromiseWithResolvers<void> = Promise.withResolvers();
  /** Members whose removal is awaited. */
  readonly #removals: Map<bigint, PromiseWithResolvers<void>> = new Map();

  constructor(options: SelfReleaseOptions) {
    this.#options = options;
    // Avoid an unhandled rejection when the reign ends and nothing awaits this promise.
    this.#opened.promise.catch(() => {});
  }

  /** The grants of former servers are in quarantine. */
  open(): void {
    this.#opened.resolve();
  }

  /**
   * Releases the blocks that a notice covers.
   *
   * @throws {@link RefusedError} `serves` when it declares the end of this server's own member.
   */
  async take(body: Uint8Array): Promise<Uint8Array> {
    const { own, fencing } = this.#options;
    const notice = DrainNotice.decode(body);
    const { rid, belowTerm, doubtful } = notice;
    checkOrder(doubtful);
    const hasEnded = belowTerm === undefined;
    if (hasEnded && rid === own) throw new RefusedError(Refusal.serves, "the member serves");
    await this.#opened.promise;
    if (hasEnded) await this.#remove(rid);
    await fencing.takeNotice(notice);
    return EMPTY_BODY;
  }

  /** A member was evicted, or has left. */
  removed(rid: bigint): void {
    this.#removals.get(rid)?.resolve();
    this.#removals.delete(rid);
  }

  /** Fails the requests that wait. */
  close(error: unknown): void {
    this.#opened.reject(error);
    for (const removal of this.#removals.values()) removal.reject(error);
    this.#removals.clear();
  }

  async #remove(rid: bigint): Promise<void> {
    const { committer, remove } = this.#options;
    // Register the waiter inside the read, so that no removal can happen between the lookup and the wait.
    const removal = await committer.read(async (trees) => {
      if ((await trees.members.get(rid)) === undefined) return undefined;
      return this.#removals.getOrInsertComputed(rid, () => Promise.withResolvers<void>());
    });
    if (removal === undefined) return;
    remove(rid);
    await removal.promise;
  }
}

function checkOrder(runs: readonly Extent[]): void {
  let end = 0n;
  for (const run of runs) {
    if (run.start < end || run.lengthBlocks < 1)
      throw new RefusedError(Refusal.malformed, "the doubtful blocks are out of order");
    end = extentEnd(run);
  }
}
