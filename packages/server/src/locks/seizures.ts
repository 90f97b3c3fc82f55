/*
 * Lets the server hold range locks itself. Each seizure waits in the lock table like a member, under a negative rid.
 *
 * It takes its locks one at a time, in key order, as members do (X9). In another order it could wait for a transaction that waits for it.
 * It ignores revocations until its work is done.
 */
import { CancelledError, defer, isError } from "@holdfast/environment/internal";
import { lockErrorOf, type LockRange } from "@holdfast/lock-protocol/internal";
import type { LockServerEffect, LockServerEvent } from "@holdfast/lock-server";

/** True if the rid is that of a seizure. */
export function isSeizure(rid: bigint): boolean {
  return rid < 0n;
}

/** The seizures in one lock table. */
export class Seizures {
  readonly #post: (event: LockServerEvent) => void;
  readonly #waits: Map<bigint, PromiseWithResolvers<void>> = new Map();
  #lastRid = 0n;
  #failure: Error | undefined;

  constructor(post: (event: LockServerEvent) => void) {
    this.#post = post;
  }

  /** Runs `work` while no member holds any of the locks, which are in key order. */
  async run<T>(ranges: readonly LockRange[], work: () => Promise<T>): Promise<T> {
    this.#lastRid -= 1n;
    const rid = this.#lastRid;
    using _ = defer(() => {
      this.#waits.delete(rid);
      this.#post({ type: "remove", rid });
    });
    for (const range of ranges) await this.#take(rid, range);
    return await work();
  }

  /** Performs an effect if it concerns a seizure. Such an effect stays within this process, so it needs no check of the reign. */
  perform(effect: LockServerEffect): boolean {
    if (effect.type === "finish-recovery" || !isSeizure(effect.rid)) return false;
    if (effect.type === "grant") this.#waits.get(effect.rid)?.resolve();
    if (effect.type === "refuse") this.#waits.get(effect.rid)?.reject(lockErrorOf(effect.refusal));
    return true;
  }

  /** Ends all waits. @param error - Why the reign is over. */
  close(error: unknown): void {
    this.#failure ??= isError(error) ? error : new CancelledError("the server's wait for locks");
    for (const wait of this.#waits.values()) wait.reject(this.#failure);
  }

  #take(rid: bigint, range: LockRange): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    const granted = Promise.withResolvers<void>();
    this.#waits.set(rid, granted);
    this.#post({ type: "request", rid, request: 0, range, mode: "write" });
    return granted.promise;
  }
}
