/*
 * Finds the matches of a query by its plan, and passes each to a sink.
 *
 * An entry is judged where the cursor finds it, in cells that are used again for the next one. Only an entry that lacks something waits for
 * its record. The matches under one head keep the order of their entries.
 */
import { Buffer } from "node:buffer";
import { checkLive, described } from "@holdfast/environment/internal";
import { monotonicMs, nextTurn } from "@holdfast/environment/real-time";
import type { Row } from "@holdfast/item-store/internal";
import { textAt } from "@holdfast/values";
import { Cell, compareTexts, UNORDERED } from "../cell.ts";
import { damageOf } from "../errors.ts";
import { cellAt } from "../field-paths.ts";
import { isMatch } from "../filter.ts";
import { ownerOf, readIncluded } from "../included.ts";
import { decodeRecord, ENTRIES, RECORDS } from "../layout.ts";
import { notesPrefixOf } from "../left-out.ts";
import type { Reads, Subject } from "../ports.ts";
import type { RecordRange } from "../types.ts";
import { type Condition, holds } from "./conditions.ts";
import { readField } from "./entry-cells.ts";
import { rangeOf } from "./entry-ranges.ts";
import type { Head, Plan } from "./planner.ts";
import type { Place, Query, Slot } from "./query.ts";
import { rowsOf } from "./rows.ts";

/** A record that meets the query. It is valid only while the sink has it. */
export interface Match {
  /** By their slots. Only those that the query sorts, groups or sums are set. */
  readonly cells: readonly Cell[];
  /** True if all matches of the query come in its order. */
  readonly isInOrder: boolean;
  /** True if the record has a lifetime. */
  readonly mayExpire: boolean;
  key(): string;
}

/** What is made of the matches. */
export interface Sink {
  /** The matches up to this place are not wanted. */
  readonly start?: Place | undefined;
  /** How many matches may well be enough. */
  readonly likelyCount?: number;
  /** False if no further match is wanted. */
  take(match: Match): boolean;
  /** True if the entries from this one on are too late in the order. It may look only at the cells by which the plan has them sorted. */
  isPast?(entry: Match): boolean;
}

/** What all readings of one call share. */
export interface Reading {
  readonly subject: Subject;
  readonly items: Reads;
  readonly query: Query;
  /** The most records to read by their keys. A transaction keeps each of them. */
  readonly loadsMax: number;
  readonly counts: { entries: number; records: number };
}

/** The plan would read more records by their keys than the reading may. */
export class TooManyLoadsSignal extends Error {}

/** An entry that waits for its record. */
interface Pending {
  readonly key: string;
  readonly mayExpire: boolean;
}

/** The most records of one read. */
const LOADS_AT_ONCE_MAX = 256;

/** The event loop turns after this time. */
const TURN_MS = 5;

const NO_SLOTS = new Int32Array(0);

/** One pass over the ranges of a plan. */
export class Matches implements Match {
  readonly cells: readonly Cell[];
  isInOrder = false;
  mayExpire = false;
  readonly #reading: Reading;
  readonly #plan: Plan;
  readonly #sink: Sink;
  /**
   * For each field after the head, and each included one, the slot that it fills, or -1. The lists end with the last slot. They are typed,
   * because an empty array has another shape than a full one, and each new shape discards the optimised code.
   */
  #keySlots: Int32Array = NO_SLOTS;
  #includedSlots: Int32Array = NO_SLOTS;
  readonly #descending: readonly boolean[];
  /** The conditions that the entries of the present range must still pass. */
  #tests: readonly (Condition & Slot)[] = [];
  #head: Head | undefined;
  #headBytes = 0;
  #row: Row | undefined;
  #key: string | undefined;
  #pending: Pending[] = [];
  #pendingMax: number;
  #loadsCount = 0;
  #isRangeOver = false;
  #isOver = false;
  #turnMs: number = monotonicMs();

  constructor(reading: Reading, plan: Plan, sink: Sink) {
    const { index, keySlots, fixedCount } = plan;
    this.cells = reading.query.paths.map(() => new Cell());
    [this.#reading, this.#plan, this.#sink] = [reading, plan, sink];
    this.#descending = keySlots
      .slice(fixedCount)
      .map((_, at) => index?.fieldOptions?.[fixedCount + at]?.descending === true);
    this.#pendingMax = Math.min(sink.likelyCount ?? Infinity, LOADS_AT_ONCE_MAX);
  }

  key(): string {
    const row = this.#row;
    if (this.#key !== undefined || row === undefined) return this.#key ?? "";
    return (this.#key =
      this.#plan.index === undefined
        ? textAt(row.key, RECORDS.length, row.loadKey())
        : ownerOf(row.values, row.valueStart, row.valueEnd));
  }

  async run(): Promise<void> {
    const [{ query, counts }, plan] = [this.#reading, this.#plan];
    const entriesCount = counts.entries;
    for (const prefix of notePrefixesOf(query, plan)) await this.#visit({ prefix, signal: query.signal });
    this.isInOrder = plan.order.isExact && plan.heads.length === 1 && counts.entries === entriesCount;
    for (const head of plan.heads) {
      const { isNarrowed, ...range } = rangeOf(query, plan, head, this.#sink.start);
      this.#chooseCells(isNarrowed);
      [this.#head, this.#headBytes] = [head, Buffer.byteLength(head.prefix)];
      this.#fillHead();
      await this.#visit(range);
    }
  }

  /** The notes come before the first head. */
  see(row: Row): boolean {
    if (this.#head === undefined) return this.#seeNote(row);
    return this.#plan.index === undefined ? this.#seeRecord(row) : this.#seeEntry(row);
  }

  /** An entry is decoded only as far as the remaining tests and the sink need it. */
  #chooseCells(isNarrowed: boolean): void {
    const { conditions, order, by, sum, min, max } = this.#reading.query;
    const { settled, narrowing, keySlots, includedSlots, fixedCount } = this.#plan;
    const isSettled = (each: Condition): boolean => settled.has(each) || (isNarrowed && each === narrowing);
    this.#tests = conditions.filter(
      (each) => !isSettled(each) && (keySlots.includes(each.slot) || includedSlots.includes(each.slot)),
    );
    const used = new Set([this.#tests, order?.terms ?? [], by, sum, min, max].flat().map(({ slot }) => slot));
    const usedOf = (slots: readonly number[]): Int32Array =>
      Int32Array.from(slots.slice(0, slots.findLastIndex((slot) => used.has(slot)) + 1), (slot) =>
        used.has(slot) ? slot : -1,
      );
    [this.#keySlots, this.#includedSlots] = [usedOf(keySlots.slice(fixedCount)), usedOf(includedSlots)];
  }

  async #visit(range: RecordRange): Promise<void> {
    if (this.#isOver) return;
    const { items, query } = this.#reading;
    const cursor = rowsOf(items, range);
    try {
      for (this.#isRangeOver = false; !this.#isRangeOver && !this.#isOver;) {
        if (!(await cursor.visit(this))) this.#isRangeOver = true;
        if (this.#pending.length > 0) await this.#load();
        checkLive(query.signal, "the query");
        if (monotonicMs() - this.#turnMs < TURN_MS) continue;
        await nextTurn();
        this.#turnMs = monotonicMs();
      }
    } finally {
      await cursor.close();
    }
  }

  #seeNote({ values, valueStart, valueEnd, mayExpire }: Row): boolean {
    this.#reading.counts.entries += 1;
    const key = ownerOf(values, valueStart, valueEnd);
    return !hasKey(this.#reading.query, key) || this.#pending.push({ key, mayExpire }) < LOADS_AT_ONCE_MAX;
  }

  #seeRecord(row: Row): boolean {
    this.#row = row;
    this.#key = undefined;
    this.mayExpire = row.mayExpire;
    if (this.#sink.isPast?.(this) === true) return !(this.#isRangeOver = true);
    this.#judge(this.key(), row.values.subarray(row.valueStart, row.valueEnd));
    return !this.#isOver;
  }

  #seeEntry(row: Row): boolean {
    const { query, counts } = this.#reading;
    counts.entries += 1;
    this.#row = row;
    this.#key = undefined;
    this.mayExpire = row.mayExpire;
    const isWhole = this.#readCells(row);
    if (isWhole && this.#sink.isPast?.(this) === true) return !(this.#isRangeOver = true);
    const tests = isWhole ? this.#tests : [];
    for (let at = 0; at < tests.length; at += 1) {
      const test = tests[at] as Condition & Slot;
      if (!holds(test, this.cells[test.slot] as Cell, undefined)) return true;
    }
    if (query.keys !== undefined && !hasKey(query, this.key())) return true;
    const isDecided = isWhole && this.#plan.isCovering;
    if (isDecided && this.#pending.length === 0) return !(this.#isOver = !this.#sink.take(this));
    // A match must not overtake those that wait, so it waits too, and ends the wait.
    return this.#pending.push({ key: this.key(), mayExpire: row.mayExpire }) < this.#pendingMax && !isDecided;
  }

  /** False if a value that the query needs is only in the record. */
  #readCells(row: Row): boolean {
    const slots = this.#keySlots;
    let start = this.#headBytes;
    if (slots.length > 0) row.loadKey();
    for (let at = 0; at < slots.length; at += 1) {
      const slot = slots[at] as number;
      start = readField(row, start, slot < 0 ? undefined : this.cells[slot], this.#descending[at] === true);
    }
    return readIncluded(row, this.#includedSlots, this.cells);
  }

  async #load(): Promise<void> {
    const [{ subject, items, loadsMax }, pending] = [this.#reading, this.#pending];
    [this.#pending, this.#pendingMax] = [[], Math.min(2 * this.#pendingMax, LOADS_AT_ONCE_MAX)];
    if ((this.#loadsCount += pending.length) > loadsMax) throw new TooManyLoadsSignal();
    const values = await items.getMany(pending.map(({ key }) => RECORDS + key));
    for (const [at, { key, mayExpire }] of pending.entries()) {
      const bytes = values[at];
      if (bytes === undefined && !mayExpire) throw damageOf(subject.name, this.#plan.index?.name ?? "", key);
      this.mayExpire = mayExpire;
      if (bytes !== undefined && !this.#isOver) this.#judge(key, bytes);
    }
    this.#fillHead();
  }

  #judge(key: string, bytes: Uint8Array): void {
    const { query, counts } = this.#reading;
    counts.records += 1;
    const value = decodeRecord(key, bytes);
    if (!meets(query, value, this.cells)) return;
    if (query.filter !== undefined && !isMatch(query.filter, { key, value })) return;
    this.#key = key;
    this.#isOver = !this.#sink.take(this);
  }

  #fillHead(): void {
    for (const [at, { cell }] of this.#head?.values.entries() ?? []) {
      const own = this.cells[this.#plan.keySlots[at] ?? -1];
      // The condition may have a number where the record has a bigint.
      if (own !== undefined) own.take(cell).isBigint = undefined;
    }
  }
}

/** True if a record meets the conditions of a query. It fills the cells, as far as it gets. */
export function meets({ paths, conditions }: Query, record: unknown, cells: readonly Cell[]): boolean {
  for (let slot = 0; slot < paths.length; slot += 1) cellAt(cells[slot] as Cell, record, paths[slot] ?? "");
  return conditions.every((condition) => holds(condition, cells[condition.slot] as Cell, record));
}

/** The cell of a match that the query sorts or groups by. @throws TypeError if its value has no order. */
export function orderedCellOf(match: Match, { path, slot }: Slot, option: string): Cell {
  const cell = match.cells[slot] as Cell;
  if (cell.type !== UNORDERED) return cell;
  throw misfitOf(match, option, `${path} has no order: it is an object, an array, bytes or NaN`);
}

/** The error for a record whose field does not suit an option. */
export function misfitOf(match: Match, option: string, reason: string): TypeError {
  return new TypeError(`options.${option} fails at the record ${described(match.key())}, whose ${reason}`);
}

function hasKey({ keys }: Query, key: string): boolean {
  const { prefix = "", from, to, after, before } = keys ?? {};
  const isAbove =
    (from === undefined || compareTexts(key, from) >= 0) &&
    (after === undefined || compareTexts(key, after) > 0);
  const isBelow =
    (to === undefined || compareTexts(key, to) <= 0) &&
    (before === undefined || compareTexts(key, before) < 0);
  return isAbove && isBelow && key.startsWith(prefix);
}

function notePrefixesOf({ conditions }: Query, { notes }: Plan): Iterable<string> {
  if (notes === undefined) return [];
  const values = conditions.find(({ path }) => path === notes.fields[0])?.values;
  return values === undefined
    ? [ENTRIES + notes.id]
    : new Set(values.map(({ given }) => notesPrefixOf(notes, given)));
}
