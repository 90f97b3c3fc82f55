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
} from "@holdfast/environment/internal";
import { LONG_VALUE_BYTES_MAX } from "@holdfast/segment/internal";
import { checkKey, copyRange, type Key } from "@holdfast/wire-format/internal";
import { TransactionTooLargeError } from "../errors/store-errors.ts";
import { CACHE_BYTES_MIN } from "../caching/cache-pool.ts";
import { ITEM_VALUE_BYTES_MAX, type Operation } from "../types/operation.ts";
import type { ItemStoreOptions } from "./store-options.ts";
import { JOURNAL_HALF_BLOCKS_MAX, JOURNAL_HALF_BLOCKS_MIN } from "../journal/journal.ts";
import { itemSizeBytes, JOURNAL_ENTRY_BYTES_MAX } from "../journal/journal-format.ts";
import { HEAP_ARRAY_BYTES_MAX } from "../reading/page.ts";
import type { ScanOptions } from "../scans/scan.ts";
import type { LivingTransaction } from "../transactions/transaction.ts";
import { checkStoredLength } from "../keys/value-limit.ts";

const SCAN_OPTIONS: OptionChecks<ScanOptions> = {
  isReverse: checkBoolean,
  limit: integerIn(0, Infinity),
  pageItemsMax: integerIn(1, Infinity),
  signal: checkSignal,
};

const checkObject = objectWith();

const bytesMax = integerIn(0, Infinity);

const STORE_OPTIONS: OptionChecks<ItemStoreOptions> = {
  journal: objectWith(),
  journalHalfBlocksMax: integerIn(JOURNAL_HALF_BLOCKS_MIN, JOURNAL_HALF_BLOCKS_MAX),
  transactionBlocksMax: integerIn(JOURNAL_HALF_BLOCKS_MIN, JOURNAL_HALF_BLOCKS_MAX),
  valueBytesMax: integerIn(0, LONG_VALUE_BYTES_MAX),
  memtableBytesMax: bytesMax,
  cacheBytes: integerIn(CACHE_BYTES_MIN, Number.MAX_SAFE_INTEGER),
  readCacheBytesMax: bytesMax,
  blockCacheBytesMax: bytesMax,
  textHeapBytesMax: bytesMax,
  cachePool: objectWith("enter"),
  queueBytesMax: bytesMax,
  feedBytes: integerIn(1024, 2 ** 30),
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
export function ownValue(name: string, value: unknown, bytesLimit: number): Uint8Array {
  checkBytes(name, value);
  checkStoredLength(value, bytesLimit);
  return copyBytes(value);
}

/**
 * Checked copies of operations. The copies of one call share a buffer.
 *
 * @throws {@link TransactionTooLargeError} `ERR_HOLDFAST_TRANSACTION_TOO_LARGE`, before anything is copied.
 */
export function ownOperations(
  operations: unknown,
  itemsBytesMax: number = JOURNAL_ENTRY_BYTES_MAX,
  valueBytesMax: number = ITEM_VALUE_BYTES_MAX,
): readonly Operation[] {
  if (!Array.isArray(operations)) throw wrongType("operations", "an array", operations);
  const own: OwnOperation[] = [];
  let itemsBytes = 0;
  for (let index = 0; index < operations.length; index += 1) {
    const operation = operationAt(operations, index);
    if (operation.value !== undefined) checkStoredLength(operation.value, valueBytesMax);
    itemsBytes += itemSizeBytes(operation.value, operation.key);
    own.push(operation);
  }
  if (itemsBytes > itemsBytesMax) throw new TransactionTooLargeError(itemsBytes, itemsBytesMax);
  let buffer: ArrayBuffer | undefined;
  let usedBytes = 0;
  const copy = (bytes: Uint8Array): Uint8Array => {
    if (bytes.length <= HEAP_ARRAY_BYTES_MAX) return copyBytes(bytes);
    buffer ??= new ArrayBuffer(itemsBytes);
    const view = new Uint8Array(buffer, usedBytes, bytes.length);
    view.set(bytes);
    usedBytes += bytes.length;
    return view;
  };
  for (const operation of own) {
    operation.key = copy(operation.key);
    operation.value &&= copy(operation.value);
  }
  return own;
}

/** A checked copy of a scan's options. */
export function ownScanOptions(options: unknown): ScanOptions {
  checkOptions<ScanOptions>("options", options, SCAN_OPTIONS);
  return { ...options };
}

/** Wraps a transaction for its body. Ranges and writes are checked and copied, so that the body cannot alter them afterwards. */
export function guardedTransaction(inner: LivingTransaction, valueBytesMax: number): LivingTransaction {
  return {
    get: (key) => inner.get(key),
    getLiving: (key) => inner.getLiving(key),
    scanLiving: (scan) => inner.scanLiving({ ...scan, range: copyRange("range", scan.range) }),
    useReserve: () => inner.useReserve?.(),
    keepEachWrite: () => inner.keepEachWrite?.(),
    goAlone: () => inner.goAlone?.(),
    put: (key, value, durability) =>
      inner.put(ownKey("key", key), ownValue("value", value, valueBytesMax), durability),
    del: (key, durability) => inner.del(ownKey("key", key), durability),
  };
}

interface OwnOperation extends Operation {
  key: Key;
  value: Uint8Array | undefined;
}

function operationAt(operations: readonly unknown[], index: number): OwnOperation {
  try {
    return checkedOperation(operations[index], "", "", "");
  } catch {
    // Making the names costs more than the checks, so only a wrong operation is checked with them.
    const name = `operations[${index}]`;
    return checkedOperation(operations[index], name, `${name}.key`, `${name}.value`);
  }
}

function checkedOperation(
  operation: unknown,
  name: string,
  keyName: string,
  valueName: string,
): OwnOperation {
  checkObject(name, operation);
  const { key, value, isRelaxed } = operation as Partial<Operation>;
  checkKey(keyName, key);
  if (value !== undefined) checkBytes(valueName, value);
  return { key, value, isRelaxed: isRelaxed === true || undefined };
}
