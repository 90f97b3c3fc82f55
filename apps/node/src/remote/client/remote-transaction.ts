/*
 * Runs the body of a transaction in a client. The member reads, validates and commits; writes stay here until the body has ended.
 *
 * If the session ends before a commit was sent, nothing has happened, and the body runs again through the next member.
 */
import { copyBytes } from "@holdfast/environment";
import { type TransactionPart, writeOptionsOf } from "@holdfast/item-store";
import type { AdminChange } from "../../admin/admin-protocol.ts";
import { checkWrites, type DatasetName } from "../calls/item-messages.ts";
import {
  beginTransaction,
  commitTransaction,
  confirmReads,
  readInTransaction,
} from "../calls/transaction-calls.ts";
import { SessionEndedError } from "../errors.ts";
import type { AskOptions, CallQueue } from "./call-queue.ts";
import type { Connection } from "./connection.ts";
import { ownDeletion, ownKey, ownKeys, ownPut } from "./item-arguments.ts";
import { askValues } from "./remote-items.ts";

type Body<T> = (partOf: (dataset: DatasetName) => TransactionPart) => Promise<T>;

/** Runs `body` until its reads hold at the commit. */
export function transact<T>(
  { calls, transactions }: Connection,
  body: Body<T>,
  signal: AbortSignal | undefined,
): Promise<T> {
  return transactions.run(async () => {
    for (;;) {
      const { link, handle } = await calls.open(beginTransaction, {}, { signal });
      try {
        return await repeat(body, () => new Run(calls, handle, { link, signal }));
      } catch (error) {
        if (!(error instanceof SessionEndedError && link.state === "ended")) throw error;
      } finally {
        link.drop(handle);
      }
    }
  }, signal);
}

/** The member limits the number of runs. */
async function repeat<T>(body: Body<T>, begin: () => Run): Promise<T> {
  for (;;) {
    const run = begin();
    let result: T;
    try {
      result = await body((dataset) => run.partOf(dataset));
    } catch (error) {
      // An error counts only if the body has read values of one moment.
      if (await run.confirm()) throw error;
      continue;
    }
    if (await run.commit()) return result;
  }
}

/** One run of the body. */
class Run {
  readonly #calls: CallQueue;
  readonly #handle: number;
  readonly #options: AskOptions;
  readonly #writes: Map<bigint, { dataset: DatasetName; changes: Map<string, AdminChange> }> = new Map();
  #isEnded = false;

  constructor(calls: CallQueue, handle: number, options: AskOptions) {
    this.#calls = calls;
    this.#handle = handle;
    this.#options = options;
  }

  partOf(dataset: DatasetName): TransactionPart {
    return {
      get: async (key) => (await this.#read(dataset, [ownKey(key)]))[0],
      getMany: async (keys) => await this.#read(dataset, ownKeys(keys)),
      put: (key, value, options) => this.#write(dataset, ownPut(key, value, writeOptionsOf(options))),
      delete: (key) => this.#write(dataset, ownDeletion(key)),
      scan: refuse,
      count: refuse,
      deleteRange: refuse,
      increment: refuse,
      lifetime: refuse,
    };
  }

  async confirm(): Promise<boolean> {
    this.#isEnded = true;
    return (await this.#calls.ask(confirmReads, { handle: this.#handle }, this.#options)).isDone;
  }

  async commit(): Promise<boolean> {
    if (this.#writes.size === 0) return await this.confirm();
    this.#isEnded = true;
    const writes = Array.from(this.#writes.values(), ({ dataset, changes }) => ({
      dataset,
      changes: [...changes.values()],
    }));
    checkWrites(writes);
    return (await this.#calls.ask(commitTransaction, { handle: this.#handle, writes }, this.#options)).isDone;
  }

  async #read(dataset: DatasetName, keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    this.#checkOpen();
    const written = keys.map((key) => this.#writes.get(dataset.id)?.changes.get(nameOf(key)));
    const values = await askValues(
      keys.filter((_key, index) => written[index] === undefined),
      (part) =>
        this.#calls.ask(readInTransaction, { handle: this.#handle, dataset, keys: part }, this.#options),
    );
    const read = values.values();
    return written.map((change) => (change === undefined ? read.next().value : valueOf(change)));
  }

  #write(dataset: DatasetName, change: AdminChange): void {
    this.#checkOpen();
    const write = this.#writes.get(dataset.id) ?? { dataset, changes: new Map<string, AdminChange>() };
    this.#writes.set(dataset.id, write);
    write.changes.set(nameOf(change.key), change);
  }

  #checkOpen(): void {
    if (this.#isEnded) throw new TypeError("the transaction has ended");
  }
}

function valueOf({ value, expiresAtMs = Infinity }: AdminChange): Uint8Array | undefined {
  return value === undefined || expiresAtMs <= Date.now() ? undefined : copyBytes(value);
}

function refuse(): never {
  throw new TypeError("this call of a transaction needs a member of the volume");
}

function nameOf(key: Uint8Array): string {
  return Buffer.from(key).toString("latin1");
}
