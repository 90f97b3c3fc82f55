/*
 * One run of a transaction's body in a client.
 *
 * Writes are kept here, and sent ahead of the first call that must see them. If they are refused, the run cannot commit, even if the body
 * catches the error. Each call is queued before it returns, so the member gets the calls in their order.
 */
import { type Clock, copyBytes, defer } from "@holdfast/environment/internal";
import { type Entry, keyName, leastWriteBytes, WriteSize } from "@holdfast/item-store/internal";
import type { Call } from "../calls/call.ts";
import {
  commitTransaction,
  confirmReads,
  continueInTransaction,
  readInTransaction,
  scanInTransaction,
  stageWrites,
} from "../calls/transaction-calls.ts";
import {
  checkChangesCount,
  type CursorMark,
  type DatasetName,
  type PageRange,
  type SentChange,
  type Write,
} from "../messages/item-messages.ts";
import type { Handle } from "../protocol.ts";
import { askValues } from "./ask-values.ts";
import type { AskOptions, CallQueue } from "./call-queue.ts";

/** A range scan within one execution of a transaction's body. */
export interface RunScan {
  readonly dataset: DatasetName;
  readonly range: PageRange;
  /** Waits for a page, unless the scan is cancelled. */
  readonly unlessCancelled: <T>(read: () => Promise<T>) => Promise<T>;
}

/** The client's side of one execution of a transaction's body. */
export class TransactionRun {
  readonly #calls: Pick<CallQueue, "ask" | "clock">;
  readonly #handle: number;
  readonly #options: AskOptions;
  readonly #writes: Map<DatasetName["id"], { dataset: DatasetName; changes: Map<string, SentChange> }> =
    new Map();
  readonly #openScans: Set<CursorMark> = new Set();
  /** Scans that have ended in the client, and whose end the member has not yet been told. */
  readonly #leftScans: Set<CursorMark> = new Set();
  #cursorCount = 0;
  /** The number and the size of the changes in `#writes`. */
  #keptCount = 0;
  #keptSize: WriteSize = new WriteSize();
  /** Settles when the member has all writes that were sent ahead. */
  #staged: Promise<unknown> | undefined;
  #hasWritten = false;
  #isEnded = false;

  constructor(calls: Pick<CallQueue, "ask" | "clock">, handle: number, options: AskOptions) {
    this.#calls = calls;
    this.#handle = handle;
    this.#options = options;
  }

  async getMany(dataset: DatasetName, keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    this.#checkOpen();
    // After a put with `keepLifetime`, only the member knows whether the item has expired, so the put is sent before the
    // read.
    if (keys.some((key) => this.#kept(dataset, key)?.keepLifetime === true)) this.#stage();
    const written = keys.map((key) => this.#kept(dataset, key));
    const values = await askValues(
      keys.filter((_key, index) => written[index] === undefined),
      (part) => this.#ask(readInTransaction, { dataset, keys: part }),
    );
    const read = values.values();
    return written.map((change) =>
      change === undefined ? read.next().value : valueOf(change, this.#calls.clock),
    );
  }

  write(dataset: DatasetName, change: SentChange): void {
    this.#checkOpen();
    this.#hasWritten = true;
    if (change.keepLifetime === true && this.#kept(dataset, change.key) !== undefined) this.#stage();
    const write = this.#writes.getOrInsertComputed(dataset.id, () => ({
      dataset,
      changes: new Map<string, SentChange>(),
    }));
    const name = keyName(change.key);
    const before = write.changes.get(name);
    if (before === undefined) this.#keptCount += 1;
    else this.#keptSize.remove(leastWriteBytes(before));
    checkChangesCount(this.#keptCount);
    this.#keptSize.add(leastWriteBytes(change));
    write.changes.set(name, change);
  }

  /** Makes a call that sees all writes so far. */
  async read<Request extends Handle, Reply>(
    call: Call<Request, Reply>,
    request: Omit<Request, "handle">,
  ): Promise<Reply> {
    this.#checkOpen();
    this.#stage();
    return await this.#ask(call, request);
  }

  /** Like {@link read}, for a call that also writes. */
  change<Request extends Handle, Reply>(
    call: Call<Request, Reply>,
    request: Omit<Request, "handle">,
  ): Promise<Reply> {
    this.#hasWritten = true;
    return this.read(call, request);
  }

  /** Yields the items of a range within the transaction, and fetches them from the member page by page. */
  async *scan<T>(
    { dataset, range, unlessCancelled }: RunScan,
    itemOf: (entry: Entry) => T,
  ): AsyncGenerator<T, void, void> {
    const own = { cursor: (this.#cursorCount += 1), takenCount: 0 };
    const { cursor } = own;
    const left = [...this.#leftScans];
    this.#openScans.add(own);
    using _ = defer(() => {
      this.#openScans.delete(own);
      this.#leftScans.add(own);
    });
    let { entries } = await unlessCancelled(() =>
      this.read(scanInTransaction, { dataset, range, cursor, marks: left }),
    );
    // The request has told the member which earlier scans have ended. They are forgotten only after its answer,
    // because the member may not have seen a request that failed.
    for (const each of left) this.#leftScans.delete(each);
    while (entries.length > 0) {
      for (const entry of entries) {
        own.takenCount += 1;
        yield itemOf(entry);
      }
      if (own.takenCount >= range.limit) return;
      ({ entries } = await unlessCancelled(() => this.#ask(continueInTransaction, { cursor })));
    }
  }

  /** Ends this execution of the transaction's body without its writes. False if what it has read has changed since. */
  async confirm(): Promise<boolean> {
    this.#isEnded = true;
    return (await this.#calls.ask(confirmReads, this.#ending(), this.#options)).isDone;
  }

  /** Commits the writes of this execution of the transaction's body. False if what it has read has changed since. */
  async commit(): Promise<boolean> {
    if (!this.#hasWritten) return await this.confirm();
    this.#isEnded = true;
    const writes = this.#takeWrites();
    if (this.#staged !== undefined) await this.#staged;
    return (await this.#calls.ask(commitTransaction, { ...this.#ending(), writes }, this.#options)).isDone;
  }

  /** Makes a call. It fails if the writes that were sent ahead of it have failed. */
  async #ask<Request extends Handle, Reply>(
    call: Call<Request, Reply>,
    request: Omit<Request, "handle">,
  ): Promise<Reply> {
    this.#checkOpen();
    // The cast is safe: the request lacked only the handle.
    const whole = { ...request, handle: this.#handle } as Request;
    const [, reply] = await Promise.all([this.#staged, this.#calls.ask(call, whole, this.#options)]);
    return reply;
  }

  #stage(): void {
    if (this.#writes.size === 0) return;
    const send = async (): Promise<object> => await this.#ask(stageWrites, { writes: this.#takeWrites() });
    this.#staged = send();
    // If sending the buffered writes fails, the transaction's later calls and its commit throw that error, so it is not
    // lost here.
    this.#staged.catch(() => {});
  }

  /** @throws the refusal of a write that the body has caught. */
  #takeWrites(): readonly Write[] {
    checkChangesCount(this.#keptCount);
    this.#keptSize.check();
    [this.#keptCount, this.#keptSize] = [0, new WriteSize()];
    const writes = Array.from(this.#writes.values(), ({ dataset, changes }) => ({
      dataset,
      changes: [...changes.values()],
    }));
    this.#writes.clear();
    return writes;
  }

  #kept({ id }: DatasetName, key: Uint8Array): SentChange | undefined {
    return this.#writes.get(id)?.changes.get(keyName(key));
  }

  #ending(): Handle & { readonly marks: readonly CursorMark[] } {
    return { handle: this.#handle, marks: [...this.#openScans, ...this.#leftScans] };
  }

  #checkOpen(): void {
    if (this.#isEnded) throw new TypeError("the transaction has ended");
  }
}

function valueOf({ value, expiresAtMs = Infinity }: SentChange, clock: Clock): Uint8Array | undefined {
  return value === undefined || expiresAtMs <= clock.wallMs() ? undefined : copyBytes(value);
}
