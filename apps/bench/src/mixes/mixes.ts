/*
 * The kinds of work that the suite measures.
 */

/** The keys that a store is loaded with. */
export interface KeySet {
  /** "session" is `sess:` and 24 hexadecimal digits. */
  readonly shape: "session" | "uuid";
  readonly count: number;
}

/** What each process does. */
export interface Work {
  readonly read: "get" | "scan";
  readonly write: "put" | "transaction";
  /** From 0 to 1. */
  readonly writeShare: number;
  /** Calls under way. */
  readonly loopsCount: number;
}

/** One row of the suite. */
export interface Mix extends Work {
  /** For `--mix`. */
  readonly name: string;
  readonly title: string;
  readonly processesCount: number;
  readonly shape: KeySet["shape"];
  /** Times the usual number of keys. */
  readonly keysFactor: number;
  /** The first process computes for a part of each second, and its calls are not counted. */
  readonly hasBlocker: boolean;
  /** The ratio to the better peer that is aimed at. */
  readonly goal?: number | undefined;
}

const USUAL = {
  read: "get",
  write: "put",
  writeShare: 0.05,
  loopsCount: 8,
  processesCount: 4,
  shape: "session",
  keysFactor: 1,
  hasBlocker: false,
} as const;

const TRANSACTIONS = { ...USUAL, write: "transaction", writeShare: 1 } as const;
const UUIDS = { shape: "uuid", processesCount: 6 } as const;

/** All rows, in their order. */
export const MIXES: readonly Mix[] = [
  { ...USUAL, name: "gets", title: "only gets", writeShare: 0, goal: 1.5 },
  { ...USUAL, name: "99-1", title: "99/1", writeShare: 0.01, goal: 1.2 },
  { ...USUAL, name: "95-5", title: "95/5", goal: 1.2 },
  { ...USUAL, ...UUIDS, name: "uuids", title: "95/5, UUIDs, 6 processes", goal: 1.3 },
  { ...USUAL, name: "50-50", title: "50/50", writeShare: 0.5, goal: 1.5 },
  { ...USUAL, name: "puts", title: "only puts", writeShare: 1, goal: 3 },
  {
    ...USUAL,
    name: "single-puts",
    title: "only puts, one at a time",
    writeShare: 1,
    loopsCount: 1,
    goal: 1.3,
  },
  { ...USUAL, name: "scans", title: "scans of 20, 5 % puts", read: "scan", goal: 1 },
  { ...TRANSACTIONS, name: "transactions", title: "transactions over two keys", goal: 1.5 },
  { ...USUAL, name: "alone", title: "95/5, alone", processesCount: 1, goal: 1.3 },
  { ...USUAL, name: "blocker", title: "95/5 beside a worker that blocks", hasBlocker: true, goal: 1.2 },
  { ...TRANSACTIONS, ...UUIDS, name: "uuid-transactions", title: "transactions, UUIDs, 6 processes" },
  { ...USUAL, name: "two", title: "95/5, 2 processes", processesCount: 2 },
  { ...USUAL, name: "sixteen", title: "95/5, 16 processes", processesCount: 16 },
  { ...USUAL, name: "many-keys", title: "95/5, ten times the keys", keysFactor: 10 },
];
