/*
 * The load of transactions with range reads and lifetimes, and of long scans, in one run.
 */
import type { RandomStream } from "../world/random-stream.ts";
import type { Fault } from "./draw-faults.ts";

/** How the members share lock ranges: each has its own, all write the same keys, or each has its own keys in the same ranges. */
const LAYOUTS = ["cached", "served", "split"] as const;

/** Who runs such transactions. */
export interface TransactionsConfig {
  /** 0: there are none. */
  readonly clientCount: number;
  readonly layout: (typeof LAYOUTS)[number];
  /** True: some items expire. No wall clock may jump in such a run. */
  readonly isExpiring: boolean;
  /** Long values in the first room. Three fill a page of a scan. */
  readonly bulkCount: number;
}

/** The loads that can be asked for. With "mainly" the seed draws the layout, and with "scans" too; "scans" has much bulk. */
export const TRANSACTION_LOADS: readonly ["none", "mainly", "scans", ...typeof LAYOUTS] = [
  "none",
  "mainly",
  "scans",
  ...LAYOUTS,
];

/** One of {@link TRANSACTION_LOADS}. */
export type TransactionLoadKind = (typeof TRANSACTION_LOADS)[number];

/** A run without the load. */
export const NO_TRANSACTIONS: TransactionsConfig = {
  clientCount: 0,
  layout: "served",
  isExpiring: false,
  bulkCount: 0,
};

/** More than a scan reads ahead, so that it still needs the device when merges have freed its segments. */
export const MUCH_BULK_COUNT = 12;

/** Draws the load of a run with these faults; `wished` may decide its layout. */
export function drawTransactions(
  random: RandomStream,
  faults: readonly Fault[],
  wished: TransactionLoadKind | undefined,
): TransactionsConfig {
  const bulkCount = drawBulkCount(random.fork("bulk"), wished);
  // The layout "split" has few scans.
  const drawn = random.fork("layout").pick(bulkCount === MUCH_BULK_COUNT ? LAYOUTS.slice(0, 2) : LAYOUTS);
  return {
    clientCount: bulkCount === MUCH_BULK_COUNT ? 1 : random.fork("clients").between(2, 3),
    layout: LAYOUTS.find((layout) => layout === wished) ?? drawn ?? "served",
    isExpiring: !faults.some(movesWallClock),
    bulkCount,
  };
}

/** True for a fault after which wall clocks disagree. */
export function movesWallClock({ kind }: Fault): boolean {
  return kind === "wall-jump" || kind === "wall-strobe";
}

/** Much bulk makes a run several times as costly. */
function drawBulkCount(random: RandomStream, wished: TransactionLoadKind | undefined): number {
  const dice = random.unit();
  if (wished === "scans" || (wished === undefined && dice < 0.1)) return MUCH_BULK_COUNT;
  return dice < 0.5 ? 3 : 0;
}
