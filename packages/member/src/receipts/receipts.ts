/*
 * Connects the members that follow each other in one process. An evicted member asks for its receipt here, and the next one fetches it
 * (docs/internals/protocols/recovery.md).
 */
import type { Cancel, Deferred } from "@holdfast/environment";
import type { Receipt } from "@holdfast/item-store";

/** An operation of a former member, and its result if it has taken effect. */
export interface Question {
  readonly rid: bigint;
  readonly operation: bigint;
  readonly result: Deferred<Uint8Array | undefined>;
}

/** A former member's pending request for its receipt. */
export interface AwaitedReceipt {
  readonly rid: bigint;
  /** The slots (outcome records) of the writes that the member shipped to the server, and that got no answer. */
  readonly slots: readonly number[];
  readonly receipt: Deferred<Receipt>;
  /** The member's operations whose outcome is still unknown. */
  readonly questions: () => readonly Question[];
  /** Resolves when no upload of an object needs the evicted member's receipt any more, so that it may be dropped. */
  readonly released: () => Promise<unknown>;
}

/** Settles an awaited receipt. Resolves with false if a later member must try again, and never rejects. */
export type Fetch = (awaited: AwaitedReceipt) => Promise<boolean>;

/** Passes the outcome of an evicted member's unanswered writes from the next opening of the same volume back to that member. */
export class Receipts {
  readonly #awaited: Set<AwaitedReceipt> = new Set();
  readonly #holds: Set<{ readonly rid: bigint; readonly end: Promise<void> }> = new Set();
  readonly #questions: Set<Question> = new Set();
  #newest: bigint | undefined;

  /** True if `rid` is the newest member that was opened with this object. */
  covers(rid: bigint): boolean {
    return this.#newest === rid;
  }

  /** Resolves when a later member has fetched the receipt. */
  expect(rid: bigint, slots: readonly number[]): Promise<Receipt> {
    const receipt = Promise.withResolvers<Receipt>();
    // Avoid an unhandled rejection: nothing awaits the receipt if no write was in flight.
    receipt.promise.catch(() => {});
    const released = (): Promise<unknown> =>
      Promise.all([...this.#holds].filter((hold) => hold.rid === rid).map(({ end }) => end));
    const questions = (): Question[] => [...this.#questions].filter((question) => question.rid === rid);
    this.#awaited.add({ rid, slots, receipt, questions, released });
    return receipt.promise;
  }

  /** Resolves with the result of a just-evicted member's unanswered operation, or with undefined if the operation had no effect (W20). */
  resultOf(rid: bigint, operation: bigint): Promise<Uint8Array | undefined> {
    const question: Question = { rid, operation, result: Promise.withResolvers() };
    this.#questions.add(question);
    return question.result.promise.finally(() => this.#questions.delete(question));
  }

  /**
   * Keeps the volume from dropping the receipt, the unfinished objects (drafts) and the operation results of the member
   * `rid` after an eviction, until the returned function is called.
   */
  hold(rid: bigint): Cancel {
    const ended = Promise.withResolvers<void>();
    const hold = { rid, end: ended.promise };
    this.#holds.add(hold);
    return () => {
      this.#holds.delete(hold);
      ended.resolve();
    };
  }

  /** Records that a member has joined, and uses `collect` to fetch the receipts of its predecessors. */
  joined(rid: bigint, collect: Fetch): void {
    this.#newest = rid;
    for (const awaited of this.#awaited)
      void collect(awaited).then((isSettled) => isSettled && this.#awaited.delete(awaited));
  }

  /**
   * Fails the writes that wait for an evicted member's receipt, with an unknown outcome, because this process does not
   * rejoin for now. A later member still deletes the receipts.
   */
  giveUp(cause: unknown): void {
    for (const { receipt } of this.#awaited) receipt.reject(cause);
    for (const { result } of this.#questions) result.reject(cause);
  }
}
