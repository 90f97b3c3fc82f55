/*
 * Decides which lock ranges are served (D2, D3 in docs/protocols/served-ranges.md).
 *
 * The decision is only advice, so it lives in memory and ends with the reign. Nothing here has a timer: a range is reviewed when it is used.
 */
import type { LockRange } from "@holdfast/lock-protocol";
import { SERVED_RANGES_MAX } from "@holdfast/volume";

/** A range is served at this many quick changes of its writer in a row. */
const HAND_OVERS = 4;

/** A change is quick if it is requested within this time of the last grant. The hand-over itself may take any time. */
const QUICK_MS = 300;

/** How long one writer must be alone, or reads must prevail, before a range is delegated again. */
const PATIENCE_MS_MIN = 1000;

/** The patience doubles up to this whenever a range is served again within this time. */
const PATIENCE_MS_MAX = 60_000;

/** A shipped read costs as much as hundreds of cached ones. */
const READS_PER_WRITE_MAX = 100;

/** A range without operations for this long is delegated. */
const SILENCE_MS = 10_000;

/** Ranges with a history. Beyond this all are forgotten, which only delays a decision. */
const HISTORIES_MAX = 65_536;

/** A range that is served. */
export interface Serving {
  readonly range: LockRange;
  readonly sinceMs: number;
  readonly patienceMs: number;
  operationCount: number;
  usedMs: number;
  /** The last writer, and since when no other has written. */
  alone: { readonly rid: bigint; readonly sinceMs: number } | undefined;
  window: { readonly sinceMs: number; readCount: number; writeCount: number };
}

/** What an operation does in one range. */
export interface RangeUse {
  readonly range: LockRange;
  isWrite: boolean;
}

/** Why a range changed its state. */
export type RangeChange = "contended" | "starving" | "one-writer" | "mostly-reads" | "silence";

interface History {
  writer: bigint | undefined;
  grantedMs: number;
  handOverCount: number;
  patienceMs: number;
  delegatedMs: number;
}

/** What a policy needs. */
export interface RangePolicyOptions {
  readonly isPresent: (rid: bigint) => boolean;
  readonly onChange: (range: LockRange, state: "served" | "delegated", reason: RangeChange) => void;
}

/** The states of the ranges in one reign. */
export class RangePolicy {
  readonly #options: RangePolicyOptions;
  readonly #histories: Map<string, History> = new Map();
  readonly #served: Map<string, Serving> = new Map();

  constructor(options: RangePolicyOptions) {
    this.#options = options;
  }

  /** True while all ranges are delegated. */
  get isIdle(): boolean {
    return this.#served.size === 0;
  }

  /** True if operations on the range should come to the server. */
  isServed(range: LockRange, now: number): boolean {
    return this.#find(range, now) !== undefined;
  }

  /** The served ranges. */
  list(now: number): readonly Serving[] {
    return [...this.#served.values()].filter(({ range }) => this.isServed(range, now));
  }

  /** A member that would follow advice asks for WRITE. */
  writeWanted(rid: bigint, range: LockRange, now: number): void {
    const history = this.#histories.get(range.id);
    if (history?.writer === undefined || history.writer === rid || this.isServed(range, now)) return;
    const isQuick = now - history.grantedMs < QUICK_MS && this.#options.isPresent(history.writer);
    history.handOverCount = isQuick ? history.handOverCount + 1 : 1;
    if (history.handOverCount >= HAND_OVERS) this.serve(range, "contended", now);
  }

  /** A member was granted WRITE. */
  writeGranted(rid: bigint, range: LockRange, now: number): void {
    const history = this.#historyOf(range);
    history.writer = rid;
    history.grantedMs = now;
  }

  /** Serves a range from now on, for at least its patience. */
  serve(range: LockRange, reason: "contended" | "starving", now: number): void {
    const known = this.#find(range, now);
    const window = { sinceMs: now, readCount: 0, writeCount: 0 };
    if (known !== undefined) {
      known.alone = undefined;
      known.window = window;
      return;
    }
    if (this.#served.size >= SERVED_RANGES_MAX && this.list(now).length >= SERVED_RANGES_MAX) return;
    const history = this.#historyOf(range);
    const isRelapse = now - history.delegatedMs < PATIENCE_MS_MAX;
    const patienceMs = isRelapse ? Math.min(2 * history.patienceMs, PATIENCE_MS_MAX) : PATIENCE_MS_MIN;
    history.patienceMs = patienceMs;
    const serving = {
      range,
      sinceMs: now,
      patienceMs,
      operationCount: 0,
      usedMs: now,
      alone: undefined,
      window,
    };
    this.#served.set(range.id, serving);
    this.#options.onChange(range, "served", reason);
  }

  /** An operation has arrived. */
  used(rid: bigint, use: RangeUse, now: number): void {
    const serving = this.#find(use.range, now);
    if (serving === undefined) return;
    const { window, patienceMs } = serving;
    serving.operationCount += 1;
    serving.usedMs = now;
    if (use.isWrite) {
      window.writeCount += 1;
      if (serving.alone?.rid !== rid) serving.alone = { rid, sinceMs: now };
      if (now - serving.alone.sinceMs >= patienceMs) return this.#delegate(serving, "one-writer", now);
    } else window.readCount += 1;
    if (now - window.sinceMs < patienceMs) return;
    if (window.readCount >= READS_PER_WRITE_MAX * window.writeCount)
      this.#delegate(serving, "mostly-reads", now);
    else serving.window = { sinceMs: now, readCount: 0, writeCount: 0 };
  }

  #find(range: LockRange, now: number): Serving | undefined {
    const serving = this.#served.get(range.id);
    if (serving === undefined || now - serving.usedMs < SILENCE_MS) return serving;
    this.#delegate(serving, "silence", serving.usedMs + SILENCE_MS);
    return undefined;
  }

  #delegate({ range }: Serving, reason: RangeChange, atMs: number): void {
    const history = this.#historyOf(range);
    history.handOverCount = 0;
    history.delegatedMs = atMs;
    this.#served.delete(range.id);
    this.#options.onChange(range, "delegated", reason);
  }

  #historyOf({ id }: LockRange): History {
    const known = this.#histories.get(id);
    if (known !== undefined) return known;
    if (this.#histories.size >= HISTORIES_MAX) this.#histories.clear();
    const history = {
      writer: undefined,
      grantedMs: 0,
      handOverCount: 0,
      patienceMs: 0,
      delegatedMs: -Infinity,
    };
    this.#histories.set(id, history);
    return history;
  }
}
