/*
 * Keeps the calls of one attempt of a transaction in their order. Some calls write after they have read. A body need not await them one by
 * one: two increments of one key add up, and a get after a put sees that put.
 */
import { Mutex } from "@holdfast/environment";
import { keyName } from "../keys/key-names.ts";
import { type AttemptWeight, WEIGHTS } from "../metering/pending-calls.ts";
import type { Operation } from "../types/operation.ts";
import { leastWriteBytes, WriteSize } from "../writing/write-size.ts";

/** Orders the calls of one attempt. It adds no overhead while no write is pending. */
export class CallOrder {
  readonly #weight: AttemptWeight | undefined;
  #mutex: Mutex | undefined;
  #waitingCount = 0;
  /** The last waiting write of each key, and the size of those writes. */
  #waiting: { readonly writes: Map<string, Operation>; readonly size: WriteSize } | undefined;
  #failure: { readonly error: unknown } | undefined;

  constructor(weight: AttemptWeight | undefined) {
    this.#weight = weight;
  }

  /** True if no earlier call of the transaction's body is still waiting to make its writes. */
  get isIdle(): boolean {
    return this.#waitingCount === 0;
  }

  /** True if a call has ever had to wait. */
  get hasQueued(): boolean {
    return this.#mutex !== undefined;
  }

  /** Begins a read after the earlier writes. Later calls do not wait for its result. */
  after<T>(read: () => Promise<T>): Promise<T> {
    if (this.isIdle) return read();
    return this.alone(async () => ({ result: read() })).then(({ result }) => result);
  }

  /** Runs a call that reads and then writes. Later calls wait for it. */
  alone<T>(call: () => Promise<T>): Promise<T> {
    this.#weight?.add(WEIGHTS.light);
    this.#waitingCount += 1;
    return (this.#mutex ??= new Mutex()).run(async () => {
      try {
        return await call();
      } finally {
        this.#waitingCount -= 1;
        this.#weight?.remove(WEIGHTS.light);
      }
    });
  }

  /** Runs `call`, which makes `write`, after the earlier calls of the transaction's body have made their writes. */
  write(call: () => void, write: Operation): void {
    if (this.isIdle) call();
    else this.writeAfterReading(async () => call(), write);
  }

  /**
   * Queues a call of the transaction's body that reads and then writes, like {@link alone}. Nobody awaits it, so its
   * error fails the transaction.
   *
   * @throws {@link TransactionTooLargeError} if the waiting writes alone exceed the limit of a transaction.
   */
  writeAfterReading(call: () => Promise<void>, write?: Operation): void {
    const uncount = write && this.#count(write);
    this.alone(() => {
      uncount?.();
      return call();
    }).catch((error: unknown) => (this.#failure ??= { error }));
  }

  /**
   * Resolves when all queued calls of the transaction's body have made their writes.
   * @throws the first error of a queued call whose caller got no promise.
   */
  async finish(): Promise<void> {
    // The queue of calls is awaited at least once even when it is idle, because the last call's error may not have been
    // recorded yet.
    do await this.#mutex?.run(async () => {});
    while (!this.isIdle);
    if (this.#failure !== undefined) throw this.#failure.error;
    this.#waiting?.size.check();
  }

  /**
   * Counts a waiting write until the returned function is called, or a later write of its key replaces it. The
   * transaction counts in the same way, so its outcome does not depend on whether its writes had to wait.
   */
  #count(write: Operation): () => void {
    const { writes, size } = (this.#waiting ??= { writes: new Map(), size: new WriteSize() });
    const name = keyName(write.key);
    const before = writes.get(name);
    size.add(leastWriteBytes(write) - (before === undefined ? 0 : leastWriteBytes(before)));
    writes.set(name, write);
    return () => {
      if (writes.get(name) !== write) return;
      writes.delete(name);
      size.remove(leastWriteBytes(write));
    };
  }
}
