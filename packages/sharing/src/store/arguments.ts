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
} from "@holdfast/environment/internal";
import { LONG_VALUE_BYTES_MAX } from "@holdfast/segment/internal";
import { checkKey, copyRange, type Key } from "@holdfast/wire-format/internal";
import {
  CACHE_BYTES_MIN,
  copyOf,
  JOURNAL_HALF_BLOCKS_MAX,
  JOURNAL_HALF_BLOCKS_MIN,
  type LivingTransaction,
  type ScanOptions,
  type TrustingTransaction,
} from "@holdfast/item-store/internal";
import type { ItemStoreOptions } from "./item-store-options.ts";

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
  transactionBlocksMax: integerIn(JOURNAL_HALF_BLOCKS_MIN, JOURNAL_HALF_BLOCKS_MAX),
  valueBytesMax: integerIn(0, LONG_VALUE_BYTES_MAX),
  memtableBytesMax: bytesMax,
  cacheBytes: integerIn(CACHE_BYTES_MIN, Number.MAX_SAFE_INTEGER),
  readCacheBytesMax: bytesMax,
  blockCacheBytesMax: bytesMax,
  textHeapBytesMax: bytesMax,
  cachePool: objectWith("enter"),
  writeBudget: objectWith(),
  queueBytesMax: bytesMax,
  feedBytes: integerIn(1024, 2 ** 30),
  onFailed: checkFunction,
};

/** Validates the options of a store. */
export function checkStoreOptions(options: unknown): void {
  checkOptions<ItemStoreOptions>("options", options, STORE_OPTIONS);
}

/** A checked copy of a key. */
export function ownKey(name: string, key: unknown): Key {
  checkKey(name, key);
  return copyBytes(key);
}

/** A checked copy of a scan's options. */
export function ownScanOptions(options: unknown): ScanOptions {
  checkOptions<ScanOptions>("options", options, SCAN_OPTIONS);
  return { ...options };
}

/** Wraps a transaction for its body. Keys, ranges and values are checked and copied, so that the body cannot alter a recorded read or write. */
export function guardedTransaction(inner: TrustingTransaction): LivingTransaction {
  return {
    get: async (key) => copyOf(await inner.get(ownKey("key", key))),
    getLiving: async (key) => copyOf(await inner.getLiving(ownKey("key", key))),
    scanLiving: (scan) => inner.scanLiving({ ...scan, range: copyRange("range", scan.range) }),
    useReserve: () => inner.useReserve(),
    keepEachWrite: () => inner.keepEachWrite(),
    goAlone: (outerReservations) => inner.goAlone(outerReservations),
    reservations: () => inner.reservations(),
    put(key, value, durability) {
      const own = ownKey("key", key);
      checkBytes("value", value);
      inner.put(own, copyBytes(value), durability);
    },
    del: (key, durability) => inner.del(ownKey("key", key), durability),
  };
}
