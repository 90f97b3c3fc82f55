/*
 * The calls that a program makes before its next microtask, as in `Promise.all(rows.map(put))`.
 *
 * Nothing of such a loop is freed before it ends, not even the promises of refused calls. So only an exception keeps a long one within the heap.
 */
import { MIB } from "@holdfast/environment/internal";
import { CommitQueueFullError } from "@holdfast/item-store/internal";
import { freeHeapBelow } from "./heap-room.ts";

/** The heap is looked at again when the calls are due to take this much more. */
const REVIEW_BYTES = MIB;

/** The heap that stays free for the calls between two reviews, and for working off the loop. */
const SPARE_BYTES = 16 * MIB;

/** One loop of calls. */
export class CallLoop {
  readonly #promises: Promise<unknown>[] = [];
  #dueBytes = 0;
  #reviewedBytes = 0;
  #shortage: CommitQueueFullError | undefined;

  /**
   * Begins a call that will take `dueBytes` after the loop. The first call without that room is rejected, so a single large one ends no loop.
   * @param error - Stands for the loop's own error.
   * @throws that error in each later call.
   */
  add<R>(dueBytes: number, begin: () => Promise<R>, error?: unknown): Promise<R> {
    if (this.#shortage !== undefined) {
      // The loop may have meant to await these, and now learns of their errors by the exception.
      for (const promise of this.#promises.splice(0)) promise.catch(ignore);
      throw error ?? this.#shortage;
    }
    const shortage = (this.#shortage = this.#shortageWith(dueBytes));
    const promise = shortage === undefined ? begin() : Promise.reject(error ?? shortage);
    this.#promises.push(promise);
    return promise;
  }

  #shortageWith(dueBytes: number): CommitQueueFullError | undefined {
    this.#dueBytes += dueBytes;
    if (this.#dueBytes - this.#reviewedBytes < REVIEW_BYTES) return undefined;
    this.#reviewedBytes = this.#dueBytes;
    const freeBytes = freeHeapBelow(this.#dueBytes + SPARE_BYTES);
    if (freeBytes === undefined) return undefined;
    return new CommitQueueFullError(this.#dueBytes, Math.max(0, freeBytes - SPARE_BYTES), "heap");
  }
}

function ignore(): void {}
