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

/** The heap that stays free for the calls between two reviews, and for working off the loop. A long loop keeps up to twice as much. */
const SPARE_BYTES = 8 * MIB;

/** One loop of calls. */
export class CallLoop {
  readonly #promises: Promise<unknown>[] = [];
  #dueBytes = 0;
  #reviewedBytes = 0;
  #hasRejected = false;
  #ending: CommitQueueFullError | undefined;

  /**
   * Begins a call that will take `dueBytes` after the loop. The first call without that room is only rejected, so a single large one
   * concerns no other.
   * @param error - Stands for the loop's own error.
   * @throws that error in the second such call, and in each call after it.
   */
  add<R>(dueBytes: number, begin: () => Promise<R>, error?: unknown): Promise<R> {
    const shortage = this.#ending ?? this.#count(dueBytes);
    if (shortage !== undefined && this.#hasRejected) {
      this.#ending = shortage;
      // The loop may have meant to await these, and now learns of their errors by the exception.
      for (const promise of this.#promises.splice(0)) promise.catch(ignore);
      throw error ?? shortage;
    }
    this.#hasRejected ||= shortage !== undefined;
    const promise = shortage === undefined ? begin() : Promise.reject(error ?? shortage);
    this.#promises.push(promise);
    return promise;
  }

  /** Counts a call, or returns the error if the heap has no room for it. */
  #count(callBytes: number): CommitQueueFullError | undefined {
    const dueBytes = this.#dueBytes + callBytes;
    if (dueBytes - this.#reviewedBytes >= REVIEW_BYTES) {
      const spareBytes = SPARE_BYTES + Math.min(SPARE_BYTES, dueBytes / 2);
      const freeBytes = freeHeapBelow(dueBytes + spareBytes);
      if (freeBytes !== undefined)
        return new CommitQueueFullError(dueBytes, Math.max(0, Math.floor(freeBytes - spareBytes)), "heap");
      this.#reviewedBytes = dueBytes;
    }
    this.#dueBytes = dueBytes;
    return undefined;
  }
}

function ignore(): void {}
