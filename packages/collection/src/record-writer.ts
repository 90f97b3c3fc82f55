/* The writes of records. A collection and a transaction share them. */
import {
  checkFunction,
  objectWith,
  optionsOf,
  SIGNAL_OPTIONS,
  type SignalOptions,
} from "@holdfast/environment/internal";
import { leastWriteBytes, WriteSize } from "@holdfast/item-store/internal";
import { cursorOf } from "./cursors.ts";
import type { Declaration } from "./declaration.ts";
import { deleteInSteps } from "./deletion.ts";
import type { CollectionIndex } from "./index-reader.ts";
import { WritableIndex } from "./index-writer.ts";
import { itemKeyOf, recordKeyOf } from "./layout.ts";
import { newKey } from "./new-key.ts";
import {
  changesOf,
  deletionOptionsOf,
  LIFETIME_OPTIONS,
  PUT_OPTIONS,
  RECORD_RANGE,
  timedOptionsOf,
  UPDATE_OPTIONS,
} from "./options.ts";
import { checkReturned, type Packed, packedOf, type Packer } from "./packer.ts";
import type { WriteAccess, WritePlan, Writes } from "./ports.ts";
import { deleteMatches } from "./queries/delete-matches.ts";
import type { WhereOptions } from "./queries/types.ts";
import { rangeOfRecords, readPage, spanOfRecords } from "./ranges.ts";
import { RecordReader } from "./record-reader.ts";
import type {
  DeletionOptions,
  FilterOptions,
  IndexDeclarations,
  KnownIndexes,
  PutRecordOptions,
  RecordChange,
  RecordLifetime,
  RecordRange,
  UpdateRecordOptions,
} from "./types.ts";
import { applyChanges, type Change, readRecords } from "./upkeep.ts";

/**
 * For estimating the size of a write in advance: the assumed bytes of a record's index entries, and of a record whose
 * value is not known yet.
 */
const ASSUMED_BYTES = 512;

/** The reads and writes of a collection. */
export class RecordWriter<
  T = unknown,
  Indexes extends KnownIndexes = IndexDeclarations<T>,
> extends RecordReader<T, Indexes> {
  readonly #access: WriteAccess;
  readonly #declaration: Declaration;

  /** @hidden Only other packages of Holdfast call it. */
  constructor(access: WriteAccess, declaration: Declaration) {
    super(access, declaration.indexes);
    this.#access = access;
    this.#declaration = declaration;
  }

  /**
   * Stores a record, and replaces the one that the key had.
   *
   * @throws {@link NotUniqueError}, {@link InvalidRecordError}, {@link NotIndexableError}; as do all writes.
   */
  put(key: string, value: T, options?: PutRecordOptions): Promise<void> {
    return this.#access.call("put", options, () => {
      const own = timedOptionsOf(options, PUT_OPTIONS);
      return this.#write([{ key, value, ...own }], own);
    });
  }

  /** Stores a record under a key that has none. @throws {@link NotUniqueError} with the field "key" otherwise. */
  insert(key: string, value: T, options?: RecordLifetime & SignalOptions): Promise<void> {
    return this.#access.call("insert", options, () => {
      const own = timedOptionsOf(options, LIFETIME_OPTIONS);
      return this.#write([{ key, value, isNew: true, ...own }], own);
    });
  }

  /** Stores a record under a new key, and resolves with that key. Such keys sort by age. */
  add(value: T, options?: RecordLifetime & SignalOptions): Promise<string> {
    return this.#access.call("add", options, async () => {
      const [key, own] = [newKey(this.#access.wallMs()), timedOptionsOf(options, LIFETIME_OPTIONS)];
      await this.#write([{ key, value, ...own }], own);
      return key;
    });
  }

  /** Deletes a record. It need not exist. */
  delete(key: string, options?: SignalOptions): Promise<void> {
    return this.#access.call("delete", undefined, () =>
      this.#write([{ key }], optionsOf(options, SIGNAL_OPTIONS)),
    );
  }

  /** Deletes the records of a range of keys or of a query, and resolves with their number. Outside a transaction it works in steps, and is not atomic. */
  deleteRange(options: RecordRange & WhereOptions<T> & FilterOptions<T> & DeletionOptions): Promise<number>;
  deleteRange(options: RecordRange & DeletionOptions): Promise<number> {
    return this.#access.call("deleteRange", options, (trace) => {
      if (["where", "filter", "literalPaths"].some((name) => name in Object(options)))
        return deleteMatches(this.#access, this.#declaration, options, trace);
      const range = deletionOptionsOf(options, RECORD_RANGE);
      return deleteInSteps(this.#access, this.#declaration, rangeOfRecords(range), async (items, page) => {
        const span = spanOfRecords(this.name, range);
        const { found, hasMore } = await readPage(items, span, page);
        const cursor = hasMore ? cursorOf(span, found.at(-1)?.key ?? "") : undefined;
        return { items: found.map(({ key }) => ({ key: recordKeyOf(key) })), cursor };
      });
    });
  }

  /** Applies up to 10,000 changes atomically. Values must be unique only after the last one. */
  batch(changes: readonly RecordChange<T>[], options?: SignalOptions): Promise<void> {
    return this.#access.call("batch", changes, () =>
      this.#write(changesOf(changes), optionsOf(options, SIGNAL_OPTIONS)),
    );
  }

  /**
   * Atomically replaces a record by the result of `change`, and resolves with the new record. `change` may be called several times.
   * Without a record or the option `initial`, it writes nothing, and resolves with undefined.
   */
  update(
    key: string,
    change: (record: T) => T | Promise<T>,
    options?: UpdateRecordOptions<T>,
  ): Promise<T | undefined> {
    const access = this.#access;
    return access.call("update", options, async () => {
      checkFunction("change", change);
      const { initial, ...own } = timedOptionsOf<UpdateRecordOptions<unknown>>(options, UPDATE_OPTIONS);
      const { keepLifetime = (own.expiresMs ?? own.expiresAtMs) === undefined } = own;
      const outcome = await this.#rewrite(key, own, async (items) => {
        const [stored] = await readRecords(items, [{ key }]);
        if (stored === undefined && initial === undefined) return undefined;
        const run = async (): Promise<Packed> => {
          // The cast relies on the program, which declares the type of its records.
          const copy = (stored ?? packedOf(access, initial)).value as T;
          return await this.#declaration.packer(key, checkReturned(await change(copy)));
        };
        // An error of the program's function must not fail the other updates that share this transaction.
        const [result] = await Promise.allSettled([access.confine(run)]);
        if (result.status === "fulfilled")
          await this.#apply(items, [{ key, record: result.value, keepLifetime, ...own }]);
        return result;
      });
      if (outcome?.status === "rejected") throw outcome.reason;
      // The cast relies on the program, which declares the type of its records.
      return outcome?.value.value as T | undefined;
    });
  }

  /** Gives a record a new lifetime; `{}` makes it permanent. False if there is no such record. */
  setLifetime(key: string, options: RecordLifetime & SignalOptions): Promise<boolean> {
    const access = this.#access;
    return access.call("setLifetime", options, () => {
      objectWith()("options", options);
      const own = timedOptionsOf(options, LIFETIME_OPTIONS);
      return this.#rewrite(key, own, async (items) => {
        const [record] = await readRecords(items, [{ key }]);
        if (record !== undefined) await this.#apply(items, [{ key, record, ...own }]);
        return record !== undefined;
      });
    });
  }

  /** @internal */
  protected override indexNamed(name: string): CollectionIndex {
    return new WritableIndex(this.#access, name, this.#declaration);
  }

  #apply(items: Writes, changes: readonly Change[]): Promise<unknown> {
    return applyChanges(this.#access, items, changes, this.#declaration);
  }

  #rewrite<R>(key: string, { signal }: SignalOptions, body: (items: Writes) => Promise<R>): Promise<R> {
    return this.#access.write(body, {
      keys: [itemKeyOf(key)],
      sizeBytes: 2 * ASSUMED_BYTES,
      kind: "slow",
      signal,
    });
  }

  /** Checks and copies the records, and queues the write, before the first await. So writes keep the order of their calls. */
  async #write(
    given: readonly (RecordChange<unknown> & Omit<Change, "record">)[],
    { signal }: SignalOptions,
  ): Promise<void> {
    const access = this.#access;
    const keys = given.map(({ key }) => itemKeyOf(key));
    // In a transaction, the records of all calls that still wait for their turn count together.
    const waiting = access.attempt?.waiting ?? new WriteSize();
    let ownBytes = 0;
    const records = given.map((change) => {
      const record = "value" in change ? this.#declaration.packer(change.key, change.value) : undefined;
      const bytes = leastWriteBytes({ value: isKnown(record) ? record?.bytes : undefined });
      waiting.add(bytes);
      ownBytes += bytes;
      return record;
    });
    const changesWith = (packed: readonly (Packed | undefined)[]): Change[] =>
      given.map(({ key, expiresMs, expiresAtMs, keepLifetime, isNew }, at) => {
        return { key, record: packed[at], expiresMs, expiresAtMs, keepLifetime, isNew };
      });
    // Promises are made only if the program's check is asynchronous, because a transaction may have many thousands of waiting writes.
    const changes = records.every(isKnown)
      ? changesWith(records)
      : Promise.all(records.map(async (record) => await record)).then(changesWith);
    // A record that the validator refuses fails only this write, and not the other writes that share its transaction.
    const checked = changes instanceof Promise ? changes.catch(() => undefined) : changes;
    const body = async (items: Writes): Promise<void> => {
      const accepted = await checked;
      waiting.check();
      if (accepted !== undefined) await this.#apply(items, accepted);
    };
    await access.write(body, { keys, signal, ...weightOf(records) });
    waiting.remove(ownBytes);
    await changes;
  }
}

function isKnown(record: ReturnType<Packer> | undefined): record is Packed | undefined {
  return !(record instanceof Promise);
}

function weightOf(
  records: readonly (ReturnType<Packer> | undefined)[],
): Pick<WritePlan, "kind" | "sizeBytes"> {
  let sizeBytes = ASSUMED_BYTES * records.length;
  for (const record of records) {
    if (record instanceof Promise) return { kind: "slow", sizeBytes };
    // A record's size counts twice in the estimate, because the transaction also carries the old record that it
    // replaces.
    sizeBytes += 2 * (record?.bytes.length ?? 0);
  }
  return { kind: records.every((record) => record === undefined) ? "delete" : "put", sizeBytes };
}
