/*
 * The states of contended lock ranges: served, split, and delegated again (D3, D21, D23 in docs/internals/protocols/served-ranges.md).
 *
 * A state is only advice, so it lives in memory and ends with the reign. Nothing here has a timer: a range is reviewed when it is used.
 */
import { doubledPause } from "@holdfast/environment/internal";
import { partHas, type RangePart } from "@holdfast/item-store/internal";
import { type LockRange, writeSeqOf } from "@holdfast/lock-protocol";
import { SERVED_RANGES_MAX } from "@holdfast/volume/internal";
import { type KeyRange, rangesOverlap } from "@holdfast/wire-format/internal";
import { UsedKeyBounds } from "./spans.ts";

/** How long one writer must be alone before a range is delegated again. */
const PATIENCE_MS_MIN = 1000;

/** A writer must make at least this many writes in a row to count as alone. Fewer could be chance. */
const LONE_WRITES_MIN = 8;

/** Followers report once in 16 writes, so fewer operations than these do not show who reads their ranges. */
const FOLLOWED_OPERATIONS_MIN = 32;

/** How long members must keep to separate keys before a range is split. */
const APART_MS_MIN = 500;

/** Each of the two waiting times above doubles, up to this limit, whenever its change of state is undone within this time. */
const MEMORY_MS = 60_000;

/** A range without a shipped write for this long is forgotten. Members keep the parts that they hold. */
export const SILENCE_MS = 10_000;

/** The most ranges with a history. Beyond this number, all histories are cleared. */
const HISTORIES_MAX = 65_536;

/** A range that is served or split. */
export interface Serving {
  readonly range: LockRange;
  readonly sinceMs: number;
  readonly history: History;
  operationCount: number;
  writtenMs: number;
  /** The last writer, with its writes since another member used the range. */
  alone: { readonly rid: bigint; readonly sinceMs: number; writeCount: number } | undefined;
  spans: UsedKeyBounds;
  /** The part of each member while the range is split. */
  parts: ReadonlyMap<bigint, RangePart> | undefined;
}

/** An operation's use of one range. */
export interface RangeUse {
  readonly range: LockRange;
  /** The least and the greatest key that the operation uses in the range. */
  readonly keys: KeyRange;
  readonly isWrite: boolean;
}

type ServingReason = "contended" | "starving" | "crossed" | "inherited" | "watched" | "called";

/** A change of a range's state, with its reason. */
export type RangeChange =
  | { readonly state: "served"; readonly reason: ServingReason }
  | { readonly state: "split"; readonly reason: "apart" }
  | { readonly state: "delegated"; readonly reason: "one-writer" | "silence" };

interface History {
  /** The number of operations that must be seen before the state changes. */
  evidenceCount: number;
  patienceMs: number;
  delegatedMs: number;
  apartMs: number;
  splitMs: number;
}

/** The states of the ranges in one reign. */
export class RangePolicy {
  readonly #term: bigint;
  readonly #onChange: (range: LockRange, change: RangeChange) => void;
  readonly #histories: Map<string, History> = new Map();
  readonly #servings: Map<string, Serving> = new Map();
  readonly #slowdown: () => number;
  #splitCount = 0n;
  #listedMs = -Infinity;

  /** @param slowdown - The factor by which more evidence is needed to end the serving of a range. */
  constructor(
    term: bigint,
    onChange: (range: LockRange, change: RangeChange) => void,
    slowdown: () => number = () => 1,
  ) {
    this.#slowdown = slowdown;
    this.#term = term;
    this.#onChange = onChange;
  }

  /** True while all ranges are delegated. */
  get isIdle(): boolean {
    return this.#servings.size === 0;
  }

  /** The state of a range; undefined if it is delegated. */
  find(range: LockRange, now: number): Serving | undefined {
    const serving = this.#servings.get(range.id);
    if (serving === undefined || now - serving.writtenMs < SILENCE_MS * this.#slowdown()) return serving;
    if (serving.parts === undefined) this.#delegate(serving, "silence", serving.writtenMs + SILENCE_MS);
    else this.#servings.delete(range.id);
    return undefined;
  }

  /** The ranges that are not delegated. */
  list(now: number): readonly Serving[] {
    return [...this.#servings.values()].filter(({ range }) => this.find(range, now) !== undefined);
  }

  /** The ranges that share a key with `keys` and are not delegated. */
  within(keys: KeyRange, now: number): readonly LockRange[] {
    const ranges: LockRange[] = [];
    for (const { range } of this.#servings.values())
      if (rangesOverlap(range, keys) && this.find(range, now) !== undefined) ranges.push(range);
    return ranges;
  }

  /** Serves a range from now on, and starts all its observations afresh. */
  serve(range: LockRange, reason: ServingReason, now: number): void {
    const known = this.find(range, now);
    const isFull = (): boolean =>
      this.#servings.size >= SERVED_RANGES_MAX && this.list(now).length >= SERVED_RANGES_MAX;
    if (known === undefined && isFull()) return;
    const history = known?.history ?? this.#historyOf(range);
    this.#servings.set(range.id, {
      range,
      history,
      sinceMs: known?.sinceMs ?? now,
      operationCount: known?.operationCount ?? 0,
      writtenMs: now,
      alone: undefined,
      spans: new UsedKeyBounds(now),
      parts: undefined,
    });
    if (known !== undefined && known.parts === undefined) return;
    if (known === undefined)
      history.patienceMs =
        now - history.delegatedMs < MEMORY_MS ? doubledPause(history.patienceMs, MEMORY_MS) : PATIENCE_MS_MIN;
    history.apartMs =
      now - history.splitMs < MEMORY_MS ? doubledPause(history.apartMs, MEMORY_MS) : APART_MS_MIN;
    this.#onChange(range, { state: "served", reason });
  }

  /** Notes a procedure call on this range. Such ranges may take only half of `SERVED_RANGES_MAX`, because their number is unbounded. */
  called(range: LockRange, now: number): void {
    const serving = this.find(range, now);
    if (serving !== undefined && serving.parts === undefined) {
      serving.operationCount += 1;
      serving.writtenMs = now;
      serving.alone = undefined;
      serving.spans = new UsedKeyBounds(now);
      return;
    }
    // Idle ranges expire lazily, and listing them triggers that.
    if (this.#servings.size >= SERVED_RANGES_MAX / 2 && now - this.#listedMs >= SILENCE_MS) {
      this.#listedMs = now;
      this.list(now);
    }
    if (this.#servings.size < SERVED_RANGES_MAX / 2) this.serve(range, "called", now);
  }

  /** True if the range has been served in this reign. */
  knows({ id }: LockRange): boolean {
    return this.#histories.has(id);
  }

  /** Serves a range that the former server has served, unless this one has already decided about it. */
  inherit(range: LockRange, now: number): void {
    if (!this.knows(range)) this.serve(range, "inherited", now);
  }

  /** An operation has arrived. If the range is split afterwards, the member's part has the operation's keys. */
  used(rid: bigint, use: RangeUse, now: number): void {
    const serving = this.find(use.range, now);
    if (serving === undefined) return;
    serving.operationCount += 1;
    if (serving.parts !== undefined) {
      const part = serving.parts.get(rid);
      const isInside = part !== undefined && partHas(part, use.keys.start) && partHas(part, use.keys.end);
      return isInside ? undefined : this.serve(use.range, "crossed", now);
    }
    if (serving.alone?.rid !== rid) serving.alone = undefined;
    const { evidenceCount } = serving.history;
    if (use.isWrite && isLoneWrite(serving, { rid, countMin: evidenceCount * this.#slowdown() }, now))
      this.#delegate(serving, "one-writer", now);
    else this.#splitIfApart(serving, { rid, keys: use.keys }, now);
  }

  /** A follower has reported its reads. */
  followed(rid: bigint, use: RangeUse, now: number): void {
    const serving = this.find(use.range, now);
    if (serving !== undefined) serving.history.evidenceCount = FOLLOWED_OPERATIONS_MIN;
    this.used(rid, use, now);
  }

  #splitIfApart(
    serving: Serving,
    { rid, keys }: { readonly rid: bigint; readonly keys: KeyRange },
    now: number,
  ): void {
    const { spans, history, range } = serving;
    spans.add(rid, keys);
    if (now - spans.sinceMs < history.apartMs * this.#slowdown()) return;
    if (!spans.isConclusive(history.evidenceCount)) return;
    this.#splitCount += 1n;
    serving.parts = spans.divide(range, writeSeqOf(this.#term, this.#splitCount));
    serving.spans = new UsedKeyBounds(now);
    if (serving.parts === undefined) return;
    history.splitMs = now;
    this.#onChange(range, { state: "split", reason: "apart" });
  }

  #delegate({ range, history }: Serving, reason: "one-writer" | "silence", atMs: number): void {
    history.delegatedMs = atMs;
    this.#servings.delete(range.id);
    this.#onChange(range, { state: "delegated", reason });
  }

  #historyOf({ id }: LockRange): History {
    if (this.#histories.size >= HISTORIES_MAX) this.#histories.clear();
    return this.#histories.getOrInsertComputed(id, () => ({
      evidenceCount: LONE_WRITES_MIN,
      patienceMs: 0,
      delegatedMs: -Infinity,
      apartMs: 0,
      splitMs: -Infinity,
    }));
  }
}

/** Counts a write; true if its member has been alone for long enough. */
function isLoneWrite(
  serving: Serving,
  { rid, countMin }: { readonly rid: bigint; readonly countMin: number },
  now: number,
): boolean {
  serving.writtenMs = now;
  serving.alone ??= { rid, sinceMs: now, writeCount: 0 };
  serving.alone.writeCount += 1;
  return serving.alone.writeCount >= countMin && now - serving.alone.sinceMs >= serving.history.patienceMs;
}
