/*
 * A transaction of the member whose body runs in a client. The member's store validates it, repeats it and gives it turns like any other. No
 * lock is held while the client thinks.
 */
import { CancelledError, type Deferred, deferred, onAbort } from "@holdfast/environment";
import type { Dataset, VolumeTransaction } from "@holdfast/member";
import type { Execution } from "../calls/client-call.ts";
import type { Allowance } from "./allowance.ts";

/** What a transaction keeps for a read beside its key and its value. */
const READ_BYTES = 256;

/** One run of the body. */
interface Run {
  readonly transaction: VolumeTransaction;
  readonly body: Deferred<void>;
  readBytes: number;
}

/** One open transaction. */
export class ServedTransaction {
  readonly #allowance: Allowance;
  #run: Run | undefined;
  #failure: unknown;
  /** Resolves with false when a run begins, and with true after the commit. */
  #step: Deferred<boolean> = deferred();

  constructor({ client, signal }: Execution) {
    this.#allowance = client.transactionBytes;
    onAbort(signal, () => this.#fail(new CancelledError("the transaction")));
    const body = (transaction: VolumeTransaction): Promise<void> => {
      if (this.#failure !== undefined) return Promise.reject(this.#failure);
      this.#run = { transaction, body: deferred(), readBytes: 0 };
      this.#step.resolve(false);
      return this.#run.body.promise;
    };
    client.volume.transaction(body, signal).then(
      () => this.#step.resolve(true),
      (error: unknown) => this.#step.reject(error),
    );
  }

  /** Resolves when the first run takes reads. */
  async begun(): Promise<void> {
    await this.#step.promise;
  }

  /** A run whose reads exceed the client's allowance ends, since the store keeps what it has read. */
  async getMany(dataset: Dataset, keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    const run = this.#present();
    const values = await run.transaction.in(dataset).getMany(keys);
    if (run !== this.#run) return values;
    const bytes = keys.reduce(
      (sum, key, index) => sum + READ_BYTES + key.length + (values[index]?.length ?? 0),
      0,
    );
    try {
      this.#allowance.take(bytes);
    } catch (error) {
      this.#fail(error);
      throw error;
    }
    run.readBytes += bytes;
    return values;
  }

  /** Ends the run with its writes. False: what it has read has changed, and the next run has begun. */
  async commit(write: (transaction: VolumeTransaction) => void): Promise<boolean> {
    const { transaction } = this.#present();
    try {
      write(transaction);
    } catch (error) {
      this.#fail(error);
      throw error;
    }
    this.#step = deferred();
    this.#endRun()?.body.resolve();
    return await this.#step.promise;
  }

  #present(): Run {
    if (this.#run === undefined) throw this.#failure ?? new TypeError("the transaction has ended");
    return this.#run;
  }

  #fail(error: unknown): void {
    this.#failure ??= error;
    this.#endRun()?.body.reject(error);
  }

  #endRun(): Run | undefined {
    const run = this.#run;
    this.#run = undefined;
    this.#allowance.giveBack(run?.readBytes ?? 0);
    return run;
  }
}
