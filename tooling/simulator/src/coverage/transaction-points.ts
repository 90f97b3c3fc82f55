/* What transactions with range reads and lifetimes, and long scans, must have gone through sometimes. */
import type { CoveragePoint } from "./coverage-point.ts";

/** The points of the load of transactions. */
export const TRANSACTION_POINTS: readonly CoveragePoint[] = [
  {
    name: "range-read-cached",
    frequency: "common",
    what: "a transaction that had read a delegated range wrote",
  },
  {
    name: "range-read-served",
    frequency: "common",
    what: "a transaction that had read a served range wrote",
  },
  {
    name: "range-read-split",
    frequency: "rare",
    what: "a transaction that had read its part of a split range wrote",
  },
  {
    name: "range-read-across-datasets",
    frequency: "common",
    what: "a transaction that had read a range wrote, over two datasets",
  },
  {
    name: "range-read-repeated",
    frequency: "common",
    what: "a transaction that had read a range and wanted to write ran again",
    counters: ["booking repeated"],
  },
  {
    name: "range-reader-repeated",
    frequency: "common",
    what: "a transaction that only read ranges ran again",
    counters: ["audit repeated"],
  },
  {
    name: "expiry-raced",
    frequency: "common",
    what: "a transaction that relied on an item at its expiry ran again",
    counters: ["renewal by time repeated"],
  },
  {
    name: "owner-end-raced",
    frequency: "common",
    what: "a transaction that relied on an item at the end of its owner ran again",
    counters: ["renewal by owner repeated"],
  },
  {
    name: "scan-of-pages",
    frequency: "common",
    what: "a scan of several pages was consumed slowly, beside writers",
  },
  {
    name: "scan-beside-merges",
    frequency: "rare",
    what: "such a scan still needed the device while its items were replaced again and again",
  },
  { name: "scan-across-servers", frequency: "rare", what: "such a scan went on under another server" },
];
