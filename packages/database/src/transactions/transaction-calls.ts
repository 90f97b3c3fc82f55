/*
 * The calls of a transaction in one dataset. Each call is checked and encoded here, waits for earlier calls on its keys,
 * and goes to the store's current attempt. The calls are fields, so that a body may destructure them.
 */
import { andThen, type MaybePromise, settling, signalOf } from "@holdfast/environment/internal";
import {
  checkStep,
  decodeEntry,
  decodeKey,
  decodeLent,
  decodeValues,
  type EncodedEntry,
  encodeWith,
} from "@holdfast/datasets/internal";
import {
  deletedRangeOf,
  type Entry,
  type PutOptions,
  type TransactionPort,
  userKeyBytes,
} from "@holdfast/item-store/internal";
import { optionalRead } from "@holdfast/mistakes";
import { keysOf, requireKey, timedOptionsOf } from "../items/arguments.ts";
import { COUNT_OPTIONS, SET_OPTIONS, type KeyRangeOptions, pageRangeOf, rangeOf } from "../calls/options.ts";
import type { CallKeys } from "../order/call-line.ts";
import type { ItemsParts, Transaction } from "./transaction-types.ts";

/** How a call uses its keys. */
export type KeyAccess = "read" | "write" | "both";

/** The state of one run of a transaction's body, as the transaction's reads and writes need it. */
export interface BodyRun<T> extends Pick<Transaction<T>, "in" | "transaction"> {
  /** The checks for likely mistakes. Absent for the handles that Holdfast and its adapters use themselves. */
  readonly checks: ItemsParts<T>["checks"];
  /** Notes the keys of a call. From then on, the body's calls wait for the conflicting calls that were made before the transaction. */
  touch(keys: CallKeys, access: KeyAccess): void;
  /**
   * Notes that the transaction writes a value, and returns the write's options with the handle as the owner of an
   * ephemeral item.
   */
  storing(options: PutOptions | undefined): PutOptions;
  /** Returns the promise for a write that the body need not await. */
  optional<R>(write: Promise<R>): Promise<R>;
  /** Notes an increment, whose value the codec does not see. */
  counting(): void;
  /**
   * Notes written keys, which are charged to the dataset's size limit once the transaction's body has ended. Undefined
   * if the dataset has no limit.
   */
  readonly written: ((keys: MaybePromise<readonly string[]>) => void) | undefined;
}

/** The calls of one run of a body in one dataset. `Transaction` documents them. */
export class TransactionCalls<T> implements Transaction<T> {
  readonly in: Transaction<T>["in"];
  readonly transaction: Transaction<T>["transaction"];
  readonly #port: TransactionPort;
  readonly #codec: ItemsParts<T>["encoding"];
  readonly #run: BodyRun<T>;

  constructor(port: TransactionPort, codec: ItemsParts<T>["encoding"], run: BodyRun<T>) {
    this.#port = port;
    this.#codec = codec;
    this.#run = run;
    ({ in: this.in, transaction: this.transaction } = run);
  }

  readonly get: Transaction<T>["get"] = (key: string, options?: object) =>
    this.#read(() => {
      this.#enter("get", [requireKey(key)], "read");
      return this.#port.view(key, (lent) => decodeLent(this.#codec, key, lent), signalOf(options));
    });

  readonly getMany: Transaction<T>["getMany"] = (given: readonly string[], options?: object) =>
    this.#read(() => {
      const keys = keysOf(given);
      this.#enter("getMany", keys, "read");
      return andThen(this.#port.getMany(keys, signalOf(options)), (values) =>
        decodeValues(this.#codec, keys, values),
      );
    });

  readonly has: Transaction<T>["has"] = (key, options) =>
    this.#read(() => {
      this.#enter("has", [requireKey(key)], "read");
      return this.#port.view(key, (lent) => lent !== undefined, signalOf(options));
    });

  readonly lifetime: Transaction<T>["lifetime"] = (key, options) =>
    this.#read(() => {
      this.#enter("lifetime", [requireKey(key)], "read");
      return this.#port.lifetime(key, signalOf(options));
    });

  readonly scan: Transaction<T>["scan"] = (options?: KeyRangeOptions) =>
    this.#scan("scan", options, (entry) => decodeEntry(this.#codec, entry));

  readonly keys: Transaction<T>["keys"] = (options) =>
    this.#scan("keys", options, ({ key }) => decodeKey(key));

  readonly page: Transaction<T>["page"] = (options: KeyRangeOptions): Promise<EncodedEntry<T>[]> =>
    this.#read(() => {
      const range = pageRangeOf(options);
      this.#enter("page", range, "read", options);
      return this.#port.page(range, (entry) => decodeEntry(this.#codec, entry));
    });

  readonly count: Transaction<T>["count"] = (options) =>
    this.#read(() => {
      const range = rangeOf(options);
      this.#enter("count", range, "read", options);
      return this.#port.count(range);
    });

  readonly put: Transaction<T>["put"] = (key, value, options) => {
    this.#enter("put", [requireKey(key)], options?.keepLifetime === true ? "both" : "write", options);
    const own = this.#run.storing(timedOptionsOf(options, SET_OPTIONS));
    this.#port.put(key, encodeWith(this.#codec, value), own);
    this.#run.written?.([key]);
  };

  readonly delete: Transaction<T>["delete"] = (key, options) => {
    this.#enter("delete", [requireKey(key)], "write");
    signalOf(options);
    this.#port.delete(key);
    this.#run.written?.([key]);
  };

  readonly increment: Transaction<T>["increment"] = (key, by = 1, options) =>
    this.#write(() => {
      this.#enter("increment", [requireKey(key)], "both", options);
      const own = this.#run.storing(timedOptionsOf(options, COUNT_OPTIONS));
      checkStep("by", by);
      this.#run.counting();
      const sum = this.#port.increment(key, by, own);
      this.#run.written?.(sum.then(() => [key]));
      return sum;
    });

  readonly deleteRange: Transaction<T>["deleteRange"] = (options) =>
    this.#write(async () => {
      const range = rangeOf(options);
      this.#enter("deleteRange", range, "both", options);
      const deleted = this.#port.deleteKeysIn(deletedRangeOf(range));
      this.#run.written?.(deleted.then((keys) => keys.map((key) => decodeKey(userKeyBytes(key)))));
      return (await deleted).length;
    });

  #read<R>(read: () => MaybePromise<R>): Promise<R> {
    try {
      const result = read();
      return result instanceof Promise ? optionalRead(result) : Promise.resolve(result);
    } catch (error) {
      return optionalRead(Promise.reject(error));
    }
  }

  #write<R>(write: () => Promise<R>): Promise<R> {
    return this.#run.optional(settling(write));
  }

  #scan<R>(
    call: "scan" | "keys",
    options: KeyRangeOptions | undefined,
    itemOf: (entry: Entry) => R,
  ): AsyncGenerator<R, void, void> {
    const range = rangeOf(options);
    this.#enter(call, range, "read", options);
    return this.#port.scan(range, itemOf);
  }

  #enter(call: keyof Transaction, keys: CallKeys, access: KeyAccess, options?: object): void {
    this.#run.checks?.given(call, options);
    this.#run.touch(keys, access);
  }
}
