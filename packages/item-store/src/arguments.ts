/* Checks and copies arguments, so that a store never keeps memory that its caller can change. */
import {
  checkBoolean,
  checkBytes,
  checkFunction,
  checkOptions,
  checkSignal,
  copyBytes,
  integerIn,
  objectWith,
  type OptionChecks,
  wrongType,
} from "@holdfast/environment";
import { checkKey, type Key } from "@holdfast/wire-format";
import { ValueTooLongError } from "./errors.ts";
import type { Operation } from "./group-commit.ts";
import type { ItemStoreOptions } from "./item-store.ts";
import { ITEM_VALUE_BYTES_MAX } from "./item-table.ts";
import { JOURNAL_HALF_BLOCKS_MAX, JOURNAL_HALF_BLOCKS_MIN } from "./journal.ts";
import type { ScanOptions } from "./scan.ts";
import type { Transaction } from "./transactions.ts";

const SCAN_OPTIONS: OptionChecks<ScanOptions> = {
  isReverse: checkBoolean,
  limit: integerIn(0, Infinity),
  pageItemsMax: integerIn(1, Infinity),
  signal: checkSignal,
};

const bytesMax = integerIn(0, Infinity);

const STORE_OPTIONS: OptionChecks<ItemStoreOptions> = {
  journal: objectWith(),
  journalHalfBlocksMax: integerIn(JOURNAL_HALF_BLOCKS_MIN, JOURNAL_HALF_BLOCKS_MAX),
  memtableBytesMax: bytesMax,
  readCacheBytesMax: bytesMax,
  blockCacheBytesMax: bytesMax,
  queueBytesMax: bytesMax,
  onFailed: checkFunction,
};

/** Refuses settings that no store can have. */
export function checkStoreOptions(options: unknown): void {
  checkOptions<ItemStoreOptions>("options", options, STORE_OPTIONS);
}

/** A checked copy of a key. */
export function ownKey(name: string, key: unknown): Key {
  checkKey(name, key);
  return copyBytes(key);
}

/**
 * A checked copy of a value.
 *
 * @throws {@link ValueTooLongError} `ERR_HOLDFAST_VALUE_TOO_LONG`.
 */
export function ownValue(name: string, value: unknown): Uint8Array {
  checkBytes(name, value);
  if (value.length > ITEM_VALUE_BYTES_MAX) throw new ValueTooLongError(value.length, ITEM_VALUE_BYTES_MAX);
  return copyBytes(value);
}

/** Checked copies of operations. */
export function ownOperations(operations: unknown): readonly Operation[] {
  if (!Array.isArray(operations)) throw wrongType("operations", "an array", operations);
  return operations.map((operation: unknown, index) => {
    const name = `operations[${index}]`;
    objectWith()(name, operation);
    const { key, value } = operation as Partial<Operation>;
    const own = ownKey(`${name}.key`, key);
    return value === undefined ? { key: own } : { key: own, value: ownValue(`${name}.value`, value) };
  });
}

/** A checked copy of a scan's options. */
export function ownScanOptions(options: unknown): ScanOptions {
  checkOptions<ScanOptions>("options", options, SCAN_OPTIONS);
  return { ...options };
}

/** Wraps a transaction for its body. Arguments and results are copied, so that the body cannot alter recorded reads. */
export function guardedTransaction(inner: Transaction): Transaction {
  return {
    async get(key) {
      const value = await inner.get(ownKey("key", key));
      return value && copyBytes(value);
    },
    put: (key, value) => inner.put(ownKey("key", key), ownValue("value", value)),
    del: (key) => inner.del(ownKey("key", key)),
  };
}
