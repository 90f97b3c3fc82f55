import type { Mutation } from "./mutation.ts";

const READS = "packages/database/src/calls/runner.ts";
const SCANS = "packages/database/src/items/lasting-scan.ts";
const WRITES = "packages/database/src/items/writes.ts";

/** Mutations of the order of calls under `open` (W16, W21). The tests in packages/database/test/order catch them. */
export const ORDER_MUTATIONS: readonly Mutation[] = [
  {
    rule: "order-write-write",
    omission: "a write does not wait for the earlier writes to its keys",
    edits: [
      { file: WRITES, text: "line.write(keys, queues, write)", replacement: "line.write([], queues, write)" },
    ],
  },
  {
    rule: "order-write-read",
    omission: "a get does not wait for the earlier writes to its key",
    edits: [{ file: READS, text: "line.isKeyReadable(keys)", replacement: "true" }],
  },
  {
    rule: "order-read-write",
    omission: "a read takes its place behind the later writes of its turn",
    edits: [
      {
        file: READS,
        text: "line.read(all, repeat, { signal })",
        replacement: "(async () => (await undefined, line.read(all, repeat, { signal })))()",
      },
    ],
  },
  {
    rule: "order-delete-range",
    omission: "the deletion of a range keeps no order with the calls on its keys",
    edits: [{ file: WRITES, text: "this.alone(options, ", replacement: "this.alone([], " }],
  },
  {
    rule: "order-scan",
    omission: "a scan or count does not wait for the earlier writes to its range",
    edits: [{ file: SCANS, text: "?? line.turn(this.#range)", replacement: "?? line.turn([])" }],
  },
  {
    rule: "order-short-scan",
    omission: "a scan that ends in one pass counts although an earlier write lies among its keys",
    edits: [{ file: SCANS, text: "attempt === undefined || !line.places.hasWrites", replacement: "true" }],
  },
  {
    rule: "order-transaction",
    omission: "a transaction does not wait for the earlier calls on its keys",
    edits: [
      {
        file: "packages/database/src/transactions/transaction.ts",
        text: 'this.#waitForEarlier(line, { extent, kind: access === "read" ? READING : undefined });',
        replacement: "",
      },
    ],
  },
  {
    rule: "order-snapshot",
    omission: "a snapshot does not wait for earlier writes",
    edits: [
      { file: "packages/database/src/items/past.ts", text: "line.read({}, ", replacement: "line.read([], " },
    ],
  },
  {
    rule: "order-backup",
    omission: "a backup does not wait for earlier writes",
    edits: [
      {
        file: "packages/database/src/backup/backup.ts",
        text: "shared.line.afterWrites(checkAndSave, options.signal)",
        replacement: "checkAndSave()",
      },
    ],
  },
  {
    rule: "order-transaction-holds-nothing",
    omission: "plain calls wait for an earlier transaction, whose body may wait for them",
    edits: [
      {
        file: "packages/database/src/items/items.ts",
        text: "transact(this.#parts, run, signalOf(options))",
        replacement: "this.#writes.alone({}, () => transact(this.#parts, run, undefined), undefined)",
      },
    ],
  },
  {
    rule: "order-body-passes",
    omission: "the calls of a body that runs again wait for all earlier writes",
    edits: [
      {
        file: "packages/database/src/order/bodies.ts",
        text: "new Origin(this.#knownFrom)",
        replacement: "undefined",
      },
    ],
  },
  {
    rule: "order-other-keys",
    omission: "a read waits for the writes to other keys",
    edits: [
      { file: READS, text: "line.isKeyReadable(keys)", replacement: "line.isReadable({})" },
      { file: READS, text: "line.read(all,", replacement: "line.read({}," },
    ],
  },
  {
    rule: "lane-declined-keeps-place",
    omission: "a write that the lane declines gives up its place before the general way has ended",
    edits: [
      {
        file: "packages/datasets/src/calls/lane-writes.ts",
        text: "? otherwise() :",
        replacement: "? void otherwise() :",
      },
    ],
  },
  {
    rule: "order-cancelled-leaves",
    omission: "a write that is cancelled while it waits keeps its place",
    edits: [
      {
        file: "packages/database/src/order/call-line.ts",
        text: "this.#gatherer?.withdraw(this) !== false",
        replacement: "false",
      },
    ],
  },
];
