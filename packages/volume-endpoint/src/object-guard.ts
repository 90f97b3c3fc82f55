/* Uses a named lock to keep sweeps from deleting the objects of running transfers (sweep-objects.ts). */
import { type Aborter, defer, makeAborter, type ObjectVersion } from "@holdfast/environment/internal";
import type { Lock } from "@holdfast/lock-client";
import { VolumeEndpointError } from "./endpoint-error.ts";
import type { EndpointParts } from "./endpoint-parts.ts";
import { objectKey } from "./object-lists.ts";
import { CANDIDATES_MAX, OBJECTS_LOCK, sweepObjects } from "./sweep-objects.ts";

/** After this time a running sweep answers "not done", so that its caller sees that this side is alive. */
const SWEEP_ANSWER_MS = 500;

/** The locks and the sweep of one endpoint. */
export class ObjectGuard {
  readonly #parts: EndpointParts;
  readonly #root: string;
  readonly #locks: Map<string, Lock> = new Map();
  readonly #ending: Aborter = makeAborter();
  #released: Set<string> = new Set();
  #sweep: Promise<true> | undefined;

  constructor(parts: EndpointParts, root: string) {
    this.#parts = parts;
    this.#root = root;
  }

  /** Protects all objects from sweeps until {@link release}. A lost lock is not reacquired, because objects may have been deleted meanwhile. */
  async keep(path: string, signal: AbortSignal | undefined): Promise<void> {
    if (this.#locks.has(path)) return;
    const lock = await this.#parts.member.namedLocks.lock(OBJECTS_LOCK, { mode: "shared", signal });
    if (this.#locks.has(path) || this.#ending.signal.aborted) await lock.release();
    else this.#locks.set(path, lock);
  }

  /** Throws unless the lock of {@link keep} has been held without interruption. */
  check(path: string): void {
    if (this.#locks.get(path)?.isHeld !== true)
      throw new VolumeEndpointError(
        "ERR_HOLDFAST_REPLICA_INTERRUPTED",
        "the target lost the lock that keeps the objects of this transfer",
      );
  }

  async release(path: string): Promise<void> {
    const lock = this.#locks.get(path);
    this.#locks.delete(path);
    await lock?.release();
  }

  /** Queues objects for the next sweep of released objects. Objects beyond the limit of one sweep are ignored, and stay on the volume. */
  releaseObjects(objects: readonly ObjectVersion[]): void {
    for (const object of objects)
      if (this.#released.size < CANDIDATES_MAX) this.#released.add(objectKey(object));
  }

  /** Starts a sweep unless one runs. False if it is not done yet. */
  async sweep(candidates: "for-items" | "released"): Promise<boolean> {
    const { clock } = this.#parts;
    if (this.#sweep === undefined) {
      const released = candidates === "released" ? this.#released : undefined;
      if (released !== undefined) this.#released = new Set();
      this.#sweep = sweepObjects(this.#parts, { root: this.#root, released }, this.#ending.signal).then(
        () => true,
      );
    }
    const late = Promise.withResolvers<false>();
    using _timer = defer(clock.at(clock.now() + SWEEP_ANSWER_MS, () => late.resolve(false)));
    let isOver = true;
    using _ = defer(() => {
      if (isOver) this.#sweep = undefined;
    });
    isOver = await Promise.race([this.#sweep, late.promise]);
    return isOver;
  }

  async close(): Promise<void> {
    this.#ending.abort();
    await Promise.allSettled([this.#sweep, ...[...this.#locks.keys()].map((path) => this.release(path))]);
  }
}
