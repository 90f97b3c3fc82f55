/*
 * Chooses the index of a query by a fixed rule, and the ranges of its entries (docs/reference/queries.md#the-choice-of-an-index).
 *
 * An index serves only if it has every record that the query may match, by itself or with its notes. Its ranges may hold further records,
 * so each condition that they do not settle is tested on every entry.
 */
import { Buffer } from "node:buffer";
import { USER_KEY_BYTES_MAX } from "@holdfast/item-store/internal";
import { Cell, compareCells, compareTexts, NULL } from "../cell.ts";
import { isNotes, notesNameOf } from "../declared.ts";
import { type Index, named } from "../definitions.ts";
import { ENTRIES } from "../layout.ts";
import { mayLack } from "../left-out.ts";
import { encoded } from "../sortable.ts";
import { type Condition, holds, type Operand } from "./conditions.ts";
import type { Ordering, Query, Slot, Term } from "./query.ts";

/** A further field under `oneOf` is not used if its values would make more ranges than this. */
const RANGES_MAX = 10_000;

/** The entries whose first fields have the same values. */
export interface Head {
  /** The common beginning of their keys. */
  readonly prefix: string;
  readonly values: readonly Operand[];
}

/** How a query is answered. */
export interface Plan {
  /** Undefined if the query reads the records in key order. */
  readonly index: Index | undefined;
  /** Present if records that the index leaves out may match. */
  readonly notes: Index | undefined;
  readonly heads: readonly Head[];
  /** The number of fields that a head has. */
  readonly fixedCount: number;
  /** The condition that narrows the field after the heads. */
  readonly narrowing: Condition | undefined;
  /** The conditions that hold for each entry under the heads. */
  readonly settled: ReadonlySet<Condition>;
  /** For each field of the index, and each included one, the slot that it fills; -1 for none. */
  readonly keySlots: readonly number[];
  readonly includedSlots: readonly number[];
  /** True if the entries have all that the query tests, sorts and sums. */
  readonly isCovering: boolean;
  readonly order: ServedOrder;
}

/** How far the entries under one head come in the order of the query. */
export interface ServedOrder {
  readonly isReverse: boolean;
  /** The first terms of the order, by which they are sorted. */
  readonly terms: readonly Term[];
  /** Those of these terms that are fields after the head, in the order of the fields. */
  readonly following: readonly Term[];
  /** True if they are sorted by all terms, and then by key. */
  readonly isExact: boolean;
}

/** The plan of a query, and what would give a better one. */
export interface Choice {
  readonly plan: Plan;
  /** An index that would win if it had notes. */
  readonly unnoted: Index | undefined;
}

const MISSING = new Cell();
const NO_HEADS: readonly Head[] = [{ prefix: "", values: [] }];

/** @param isUsable - False for an index whose entries are not complete at present. */
export function choosePlan(
  query: Query,
  indexes: readonly Index[],
  isUsable: (index: Index) => boolean,
): Choice {
  const ready = indexes.filter(({ build }) => build === undefined);
  const candidates = ready
    .filter((index) => !isNotes(index) && isUsable(index))
    .flatMap((index) => planWith(query, index, named(ready, notesNameOf(index.name))) ?? []);
  const table = { plan: tablePlanOf(query), lacksNotes: false };
  const ranked = [table, ...candidates]
    .filter(({ plan, lacksNotes }) => !lacksNotes || plan.index?.isSparse !== true)
    .toSorted((one, other) => compareRanks(query, one.plan, other.plan));
  const { plan } = ranked.find(({ lacksNotes }) => !lacksNotes) ?? table;
  return { plan, unnoted: ranked[0]?.lacksNotes === true ? ranked[0].plan.index : undefined };
}

/** The plan that reads all records. */
export function tablePlanOf({ order }: Query): Plan {
  const isExact = order?.terms.length === 0;
  return {
    index: undefined,
    notes: undefined,
    heads: NO_HEADS,
    fixedCount: 0,
    narrowing: undefined,
    settled: new Set(),
    keySlots: [],
    includedSlots: [],
    isCovering: false,
    order: { isReverse: isExact && order.keySign < 0, terms: [], following: [], isExact },
  };
}

/** True if all matches must be read before the first one is known. */
export function mustSort({ order }: Plan): boolean {
  return !order.isExact && order.following.length === 0;
}

/** Negative if `one` is the better plan. Reading the collection wins a tie, because it needs no second read for a record. */
function compareRanks(query: Query, one: Plan, other: Plan): number {
  const ranksOf = (plan: Plan): readonly number[] => [
    plan.fixedCount,
    Number((plan.index === undefined ? query.keys : plan.narrowing) !== undefined),
    query.order === undefined ? 0 : Number(!mustSort(plan)) + Number(plan.order.isExact),
    Number(plan.isCovering),
  ];
  const [own, others] = [ranksOf(one), ranksOf(other)];
  const difference = own.map((rank, at) => (others[at] ?? 0) - rank).find((each) => each !== 0);
  return difference ?? compareTexts(one.index?.name ?? "", other.index?.name ?? "");
}

/** Undefined if the index cannot serve the query. */
function planWith(
  query: Query,
  index: Index,
  notes: Index | undefined,
): { plan: Plan; lacksNotes: boolean } | undefined {
  const { fields, fieldOptions, include = [], where = {} } = index;
  const on = (path: string | undefined): (Condition & Slot) | undefined =>
    query.conditions.find((each) => each.path === path);
  const settled = new Set<Condition>();
  for (const [path, wanted] of Object.entries(where)) {
    const condition = on(path);
    if (condition?.values?.every(({ cell }) => compareCells(cell, new Cell().read(wanted)) === 0) !== true)
      return undefined;
    if (condition.values.length > 0) settled.add(condition);
  }
  let heads: readonly Head[] = [{ prefix: ENTRIES + index.id, values: [] }];
  let fixedCount = 0;
  for (; fixedCount < fields.length; fixedCount += 1) {
    const [condition, options] = [on(fields[fixedCount]), fieldOptions?.[fixedCount]];
    const element = condition?.element?.cell.type === NULL ? undefined : condition?.element;
    const values = options?.each === true ? element && [element] : condition?.values;
    if (
      condition === undefined ||
      values === undefined ||
      (heads.length > 1 && heads.length * values.length > RANGES_MAX)
    )
      break;
    heads = longerHeads(heads, values, options);
    if (isHeld(index, fixedCount)) settled.add(condition);
  }
  // A record has an entry for each element, so without one element it would come several times.
  if (fieldOptions?.some(({ each }, at) => each === true && at >= fixedCount) === true) return undefined;
  const needsNotes = fields.some((path, at) => mayLack(index, at) && mayBeMissing(on(path)));
  const next = isHeld(index, fixedCount) ? on(fields[fixedCount]) : undefined;
  const narrowing = (next?.low ?? next?.high ?? next?.beginning) === undefined ? undefined : next;
  const used = [
    query.by,
    query.sum,
    query.min,
    query.max,
    query.order?.terms ?? [],
    query.conditions.filter((each) => !settled.has(each)),
  ];
  const needed = new Map(used.flat().map(({ path, slot }) => [path, slot]));
  const includedSlots = include.map((path) => needed.get(path) ?? -1);
  // A key does not tell a bigint from a number, which a sum must know.
  const isInKey = (path: string, at: number): boolean =>
    isHeld(index, at) && !include.includes(path) && !query.sum.some((each) => each.path === path);
  const keySlots = fields.map((path, at) => (isInKey(path, at) ? (needed.get(path) ?? -1) : -1));
  const has = (slot: number): boolean => keySlots.includes(slot) || includedSlots.includes(slot);
  const isCovering = query.filter === undefined && needed.values().every(has);
  const order = servedOrderOf(query.order, index, fixedCount);
  const plan = {
    index,
    notes: needsNotes ? notes : undefined,
    heads,
    fixedCount,
    narrowing,
    settled,
    keySlots,
    includedSlots,
    isCovering,
    order,
  };
  return { plan, lacksNotes: needsNotes && notes === undefined };
}

function mayBeMissing(condition: Condition | undefined): boolean {
  return condition === undefined || holds(condition, MISSING, {});
}

/** False for a field whose entries have not the value itself, but an element or a folded text. */
function isHeld({ fieldOptions }: Index, at: number): boolean {
  return fieldOptions?.[at]?.each !== true && fieldOptions?.[at]?.ignoreCase !== true;
}

/** A value that the field cannot hold, or that is too long for a key, is in no entry. */
function longerHeads(
  heads: readonly Head[],
  values: readonly Operand[],
  options: Parameters<typeof encoded>[1],
): Head[] {
  const byText = new Map(values.map((value) => [encoded(value.given, options), value]));
  byText.delete(undefined);
  return heads
    .flatMap((head) =>
      Array.from(byText, ([text, value]) => ({
        prefix: head.prefix + text,
        values: [...head.values, value],
      })),
    )
    .filter(({ prefix }) => Buffer.byteLength(prefix) < USER_KEY_BYTES_MAX);
}

function servedOrderOf(order: Ordering | undefined, index: Index, fixedCount: number): ServedOrder {
  const { fields, fieldOptions, unique } = index;
  const [terms, following]: [Term[], Term[]] = [[], []];
  let direction: number | undefined;
  for (const term of order?.terms ?? []) {
    const at = fixedCount + following.length;
    // A field that has one value under a head leaves the order of its entries as it is.
    if (!fields.some((path, own) => own < at && path === term.path && isHeld(index, own))) {
      const sign = fieldOptions?.[at]?.descending === true ? -term.sign : term.sign;
      if (fields[at] !== term.path || !isHeld(index, at) || sign !== (direction ??= sign)) break;
      following.push(term);
    }
    terms.push(term);
  }
  const isWhole = terms.length === order?.terms.length && fixedCount + following.length === fields.length;
  direction ??= order?.keySign;
  return {
    isReverse: direction === -1,
    terms,
    following,
    isExact: isWhole && (unique || direction === order.keySign),
  };
}
