/* Keeps the transfers and the sweeps of one endpoint apart from all others (sweep-objects.ts). */
import { type Aborter, deferred, makeAborter } from "@holdfast/environment";
import type { Lock } from "@holdfast/lock-client";
import { VolumeEndpointError } from "./endpoint-error.ts";
import type { EndpointParts } from "./endpoint-parts.ts";
import { OBJECTS_LOCK, sweepObjects } from "./sweep-objects.ts";

/** A sweep answers after this time that it is not done, so that its caller sees that this side is alive. */
const SWEEP_ANSWER_MS = 500;

/** The locks and the sweep of one endpoint. */
export class ObjectGuard {
  readonly #parts: EndpointParts;
  readonly #root: string;
  readonly #locks: Map<string, Lock> = new Map();
  readonly #ending: Aborter = makeAborter();
  #sweep: Promise<true> | undefined;

  constructor(parts: EndpointParts, root: string) {
    this.#parts = parts;
    this.#root = root;
  }

  /** Keeps all objects until {@link release}. A lost lock is not replaced: objects that were found before may be gone. */
  async keep(path: string, signal: AbortSignal | undefined): Promise<void> {
    if (this.#locks.has(path)) return;
    const lock = await this.#parts.member.namedLocks.lock(OBJECTS_LOCK, { mode: "shared", signal });
    if (this.#locks.has(path) || this.#ending.signal.aborted) await lock.release();
    else this.#locks.set(path, lock);
  }

  /** Throws unless the objects have been kept without a gap. */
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

  /** Starts a sweep unless one runs. False if it is not done yet. */
  async sweep(): Promise<boolean> {
    const { clock } = this.#parts;
    this.#sweep ??= sweepObjects(this.#parts, this.#root, this.#ending.signal).then(() => true);
    const late = deferred<false>();
    const cancel = clock.at(clock.now() + SWEEP_ANSWER_MS, () => late.resolve(false));
    let isOver = true;
    try {
      isOver = await Promise.race([this.#sweep, late.promise]);
      return isOver;
    } finally {
      cancel();
      if (isOver) this.#sweep = undefined;
    }
  }

  async close(): Promise<void> {
    this.#ending.abort();
    await Promise.allSettled([this.#sweep, ...[...this.#locks.keys()].map((path) => this.release(path))]);
  }
}
