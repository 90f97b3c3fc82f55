/*
 * The calls of a transaction on one dataset: users' keys and values, over the transaction of the store.
 */
import { checkLive, copyBytes, invariant, keepOutcome, ownBytes, utf8 } from "@holdfast/environment/internal";
import { hasLifetime, readLifetime } from "@holdfast/segment/internal";
import type { Key } from "@holdfast/wire-format";
import { TransactionTooLargeError } from "../errors/store-errors.ts";
import { itemSizeBytes, JOURNAL_ENTRY_BYTES_MAX } from "../journal/journal-format.ts";
import { putOptionsOf, writeOptionsOf } from "../lifetimes/lifetime-arguments.ts";
import { storedEntryOf, storedValueOf, userValueOf } from "../lifetimes/stored-value.ts";
import type { PutOptions, WriteOptions } from "../types/lifetimes.ts";
import type { Entry, ItemRangeOptions, ScanItem, ScanOptions } from "../types/items.ts";
import type { TransactionCursor } from "../transactions/range-cursor.ts";
import type { LivingTransaction } from "../transactions/transaction.ts";
import { checkStep } from "./counters.ts";
import { countOf, sumOf } from "../transactions/counter-steps.ts";
import { deletedRangeOf, itemRangeOf } from "../handles/ranges.ts";
import type { Binding } from "../handles/binding.ts";
import type { CallOrder } from "./call-order.ts";
import { bytesOf } from "./changes.ts";
import { getMany } from "../handles/get-many.ts";
import { partSignalOf, readWith } from "./part-options.ts";
import { scanPlanOf, type ScanPlan } from "../handles/scan-options.ts";
import type { TransactionPart } from "../types/transaction-part.ts";
import { guardedPart } from "./collection-guard.ts";

/** The state of one attempt of a transaction, shared by all its datasets. */
export interface Run {
  readonly inner: LivingTransaction;
  readonly order: CallOrder;
  readonly signal: AbortSignal | undefined;
}

const CURSORS: unique symbol = Symbol("cursors");

interface OwnPart extends TransactionPart {
  [CURSORS](options: ScanOptions): TransactionCursor<Entry>;
}

/**
 * A scan of a member's own transaction by pages, for a body that runs in a remote client. The caller must not write to
 * the entries.
 */
export function openCursor(part: TransactionPart, options: ScanOptions): TransactionCursor<Entry> {
  invariant(CURSORS in part, "cursors are opened in a member's own transaction");
  // Only `partOf` makes objects with this symbol.
  return (part as OwnPart)[CURSORS](options);
}

/** Creates a transaction's calls for one dataset. They do not depend on `this`, so a body may destructure them. */
export function partOf(run: Run, binding: Binding): TransactionPart {
  const { inner, order } = run;
  const { keys, lifetimes, life } = binding;
  const calls = new PartCalls(run, binding);
  const get = async (key: Key): Promise<Uint8Array | undefined> => {
    const stored = await (order.isIdle ? inner.getLiving(key) : order.after(() => inner.getLiving(key)));
    if (life?.isCertain === false) await life.confirm(run.signal);
    return hasLifetime(stored) ? copyBytes(userValueOf(stored)) : stored;
  };
  const part: OwnPart = {
    get(key, options) {
      try {
        return options === undefined ? get(keys.key(key)) : readWith(options, () => get(keys.key(key)));
      } catch (error) {
        return Promise.reject(error);
      }
    },
    getMany: async (userKeys, options) => await readWith(options, () => getMany(keys, userKeys, get)),
    put: (key, value, options) => calls.put(keys.key(key), bytesOf("value", value), putOptionsOf(options)),
    delete(key, options) {
      const own = keys.key(key);
      partSignalOf(options);
      order.write(() => inner.del(own, binding.durability));
    },
    async lifetime(key, options) {
      const own = keys.key(key);
      const stored = await readWith(options, () => order.after(() => calls.read(own)));
      return stored && lifetimes.remaining(stored);
    },
    async increment(key, by = 1, options) {
      const [own, given] = [keys.key(key), writeOptionsOf(options)];
      checkStep("by", by);
      return await order.alone(() => calls.increment(own, by, given));
    },
    scan: (options) => entriesOf(keepOutcome(() => calls.entries(scanPlanOf(binding, options)))),
    async count(options) {
      const { onProgress, ...scan } = itemRangeOf(options);
      const plan = scanPlanOf(binding, scan);
      return await order.after(() => calls.visit(plan, (_page, count) => onProgress?.(count)));
    },
    async deleteRange(options) {
      const { onProgress, ...scan } = deletedRangeOf(options);
      const plan = scanPlanOf(binding, scan);
      return await order.alone(() => calls.deleteRange(plan, onProgress));
    },
    [CURSORS]: (options) => calls.entries(scanPlanOf(binding, options)),
  };
  return binding.collection === undefined ? part : guardedPart(part, run, binding);
}

/** Implements a transaction's calls for one dataset. The arguments are already validated. */
class PartCalls {
  readonly #run: Run;
  readonly #binding: Binding;

  constructor(run: Run, binding: Binding) {
    this.#run = run;
    this.#binding = binding;
  }

  /** The stored value of an item, or undefined if it is missing or has expired. */
  async read(key: Key): Promise<Uint8Array | undefined> {
    const { life } = this.#binding;
    const stored = await this.#run.inner.getLiving(key);
    if (life?.isCertain === false) await life.confirm(this.#run.signal);
    return stored;
  }

  put(key: Key, value: Uint8Array, options: PutOptions): void {
    const { inner, order } = this.#run;
    const { lifetimes, durability } = this.#binding;
    const stored = lifetimes.wrap(value, options);
    if (options.keepLifetime !== true && order.isIdle) return inner.put(key, stored, durability);
    const own = ownBytes("value", stored);
    if (options.keepLifetime !== true) return order.write(() => inner.put(key, own, durability));
    order.writeAfterReading(async () => {
      const before = await this.read(key);
      const kept = hasLifetime(before) ? readLifetime(before) : undefined;
      inner.put(key, before === undefined ? own : storedValueOf(userValueOf(own), kept), durability);
    });
  }

  async increment(key: Key, by: number, options: WriteOptions): Promise<number> {
    checkLive(options.signal, "the increment");
    const stored = await this.read(key);
    const before = countOf(key, stored);
    const sum = sumOf(key, before, by);
    if (typeof sum !== "number") throw sum;
    const kept = hasLifetime(stored) ? readLifetime(stored) : undefined;
    const lifetime = stored === undefined ? this.#binding.lifetimes.begin(options) : kept;
    if (sum !== before)
      this.#run.inner.put(key, storedValueOf(utf8.encode(String(sum)), lifetime), this.#binding.durability);
    return sum;
  }

  async deleteRange(plan: ScanPlan, onProgress: ItemRangeOptions["onProgress"]): Promise<number> {
    const keys: Key[] = [];
    let sizeBytes = 0;
    await this.visit(plan, (page, count) => {
      for (const { key } of page) {
        keys.push(copyBytes(key));
        sizeBytes += itemSizeBytes(undefined, key);
      }
      if (sizeBytes > JOURNAL_ENTRY_BYTES_MAX)
        throw new TransactionTooLargeError(sizeBytes, JOURNAL_ENTRY_BYTES_MAX);
      onProgress?.(count);
    });
    // Deletes only after the scan has succeeded, so that a failed call has deleted nothing.
    for (const key of keys) this.#run.inner.del(key, this.#binding.durability);
    return keys.length;
  }

  /** Passes each page to `see`, with the number of items so far, and resolves with that number. */
  async visit(plan: ScanPlan, see: (page: readonly ScanItem[], count: number) => void): Promise<number> {
    const cursor = this.#open(plan);
    let count = 0;
    try {
      for (
        let page = await this.#next(cursor, plan);
        page.length > 0;
        page = await this.#next(cursor, plan)
      ) {
        cursor?.take(page.length);
        count += page.length;
        see(page, count);
      }
      return count;
    } finally {
      await cursor?.close();
    }
  }

  /** A cursor that begins at its first read. */
  entries(plan: ScanPlan): TransactionCursor<Entry> {
    let cursor: TransactionCursor<ScanItem> | undefined;
    const first = (): Promise<readonly ScanItem[]> => this.#next((cursor = this.#open(plan)), plan);
    return {
      read: async () =>
        (await (cursor === undefined ? this.#run.order.after(first) : this.#next(cursor, plan))).map(
          storedEntryOf,
        ),
      take: (count) => cursor?.take(count),
      close: async () => await cursor?.close(),
    };
  }

  #open({ range, ...rest }: ScanPlan): TransactionCursor<ScanItem> | undefined {
    return range && this.#run.inner.scanLiving({ range, ...rest });
  }

  async #next(
    cursor: TransactionCursor<ScanItem> | undefined,
    { signal }: ScanPlan,
  ): Promise<readonly ScanItem[]> {
    const { life } = this.#binding;
    checkLive(signal, "the scan");
    const page = (await cursor?.read()) ?? [];
    if (life?.isCertain === false) await life.confirm(signal ?? this.#run.signal);
    return page;
  }
}

async function* entriesOf(open: () => TransactionCursor<Entry>): AsyncGenerator<Entry, void, void> {
  const cursor = open();
  try {
    for (let page = await cursor.read(); page.length > 0; page = await cursor.read())
      for (const [index, entry] of page.entries()) {
        cursor.take(index + 1);
        yield { ...entry, value: copyBytes(entry.value) };
      }
  } finally {
    await cursor.close();
  }
}
