/*
 * Answers queries, each from one moment. That is a read view where the access has one, and otherwise a transaction.
 *
 * A transaction keeps each record that it reads by its key. So there a plan that needs too many of them gives way to reading the collection.
 */
import { cancellable, defer, described } from "@holdfast/environment/internal";
import { Cell } from "../cell.ts";
import { readIndexes } from "../definitions.ts";
import { damageOf } from "../errors.ts";
import { valueAt } from "../field-paths.ts";
import { withinOneCall } from "../filter.ts";
import { hasWaiting } from "../index-entries.ts";
import { decodeRecord, RECORDS } from "../layout.ts";
import type { LastingReads, QueryTrace, ReadAccess, Reads } from "../ports.ts";
import type { KeyedRecord } from "../types.ts";
import { rangeOf } from "./entry-ranges.ts";
import { Matches, meets, type Reading, type Sink, TooManyLoadsSignal } from "./matches.ts";
import { Places, type Stretch } from "./places.ts";
import { choosePlan, mustSort, type Plan, tablePlanOf } from "./planner.ts";
import type { Ordering, Place, Query } from "./query.ts";
import { Totals } from "./totals.ts";
import type { QueryPlan, TotalsRow } from "./types.ts";

/** The most records that a scan sorts, and the greatest offset. */
export const SORTED_MAX = 100_000;

/** The most records that a query reads by their keys where it has no read view. That is well within the limits of a transaction. */
const KEPT_MAX = 20_000;

/** A scan in the order of an index finds this many places first, and twice as many each further time. */
const FIRST_COUNT = 128;

const LOADS_AT_ONCE_MAX = 256;

/** How often a query that has returned nothing yet begins again, because one of its records has expired. */
const RESTARTS_MAX = 3;

const BY_KEY: Ordering = { terms: [], keySign: 1 };

/** A record with its place. */
export interface Placed extends KeyedRecord {
  readonly place: Place;
}

/** A record that the query had found has expired before it was read. */
class RecordExpiredSignal extends Error {}

/** The best index lacks its notes. They are made outside the reads of the query, which then begins again. */
class NotesWantedSignal extends Error {
  readonly make: () => Promise<void>;

  constructor(make: () => Promise<void>) {
    super("an index lacks its notes");
    this.make = make;
  }
}

/** The reads of one query. `access` must not count them as calls of their own. */
export class Answers {
  readonly #access: ReadAccess;
  readonly #query: Query;
  readonly #trace: QueryTrace | undefined;
  readonly #counts = { entries: 0, records: 0 };
  #mayRestart = true;
  /** Present until the first plan is made, where this access can build notes. */
  #makeNotes: ReadAccess["makeNotes"];

  constructor(access: ReadAccess, query: Query, trace?: QueryTrace) {
    [this.#access, this.#query, this.#trace] = [access, query, trace];
    this.#makeNotes = access.format.olderProcesses === undefined ? access.makeNotes : undefined;
  }

  /** The records of a stretch of the order. If there are more, `hasMore` says so. */
  page(stretch: Stretch): Promise<{ readonly records: Placed[]; readonly hasMore: boolean }> {
    return this.#once(async (reading, plan) => {
      const places = await placesOf(reading, plan, { ...stretch, count: stretch.count + 1 });
      const hasMore = places.splice(stretch.count).length > 0;
      return { records: await this.#recordsAt(reading, plan, places), hasMore };
    });
  }

  /** The places of a stretch, as the transaction of `items` sees them. */
  placesIn(items: Reads, stretch: Stretch): Promise<Place[]> {
    return this.#planned(items, (reading, plan) => placesOf(reading, plan, stretch));
  }

  count(limit: number): Promise<number> {
    const query = this.#query;
    return this.#once(async (reading, plan) => {
      let count = 0;
      const ranges = plan.heads.map((head) => rangeOf(query, plan, head, undefined));
      const isSettled = query.conditions.every((each) => plan.settled.has(each) || each === plan.narrowing);
      const hasOnlyMatches =
        isSettled &&
        plan.notes === undefined &&
        query.filter === undefined &&
        (plan.index === undefined || query.keys === undefined);
      if (limit > 0 && !(hasOnlyMatches && ranges.every(({ isNarrowed }) => isNarrowed)))
        await new Matches(reading, plan, { likelyCount: limit, take: () => (count += 1) < limit }).run();
      else
        for (const { isNarrowed: _, ...range } of ranges) {
          const own = await reading.items.count({ ...range, limit: limit - count });
          [count, reading.counts.entries] = [count + own, reading.counts.entries + own];
        }
      return count;
    });
  }

  totals(): Promise<TotalsRow[]> {
    return this.#once(async (reading, plan) => {
      const totals = await filled(reading, plan, new Totals(this.#query));
      const values = new Map<string, ReadonlyMap<string, unknown>>();
      const places = Array.from(totals.keys(), (key) => ({ key, cells: [], mayExpire: true }));
      for (let at = 0; at < places.length; at += LOADS_AT_ONCE_MAX)
        for (const { key, value } of await this.#recordsAt(
          reading,
          plan,
          places.slice(at, at + LOADS_AT_ONCE_MAX),
        ))
          values.set(key, new Map(this.#query.paths.map((path) => [path, valueAt(value, path)])));
      return totals.rows((key, path) => values.get(key)?.get(path) ?? null);
    });
  }

  explain(): Promise<QueryPlan> {
    const { keys, order, paths, filter } = this.#query;
    return this.#once(async (_reading, plan) => {
      const { index, heads, narrowing } = plan;
      const ends = [narrowing?.low, narrowing?.high].flatMap((end) =>
        end === undefined ? [] : [[end.name, end.given]],
      );
      const narrowed = Object.fromEntries(
        narrowing?.beginning === undefined ? ends : [["startsWith", narrowing.beginning]],
      );
      const ofKeys = Object.fromEntries(
        Object.entries(keys ?? {}).filter(([, bound]) => bound !== undefined),
      );
      return {
        index: index?.name,
        ranges: heads.map(({ values }) =>
          index === undefined ? ofKeys : { prefix: values.map(({ given }) => given), ...narrowed },
        ),
        readsRecords: index === undefined ? paths.length > 0 || filter !== undefined : !plan.isCovering,
        sorts: order !== undefined && mustSort(plan),
      };
    });
  }

  /**
   * The matches in their order, some at a time. Returns false, before it yields any, if they are better read from the collection in key order.
   *
   * @param hasValues - False if only the keys are wanted.
   * @throws RangeError if too many must be sorted.
   */
  async *scan(limit: number, hasValues: boolean): AsyncGenerator<readonly KeyedRecord[], boolean, void> {
    const isKeyOrder = this.#query.order?.terms.length === 0;
    const valuesAt = async (
      reading: Reading,
      plan: Plan,
      places: readonly Place[],
    ): Promise<readonly KeyedRecord[]> =>
      hasValues
        ? await this.#recordsAt(reading, plan, places)
        : places.map(({ key }) => ({ key, value: undefined }));
    if (this.#access.takeReadView === undefined) {
      const all = await this.#once(async (reading, plan) => {
        const places =
          isKeyOrder && plan.index === undefined
            ? undefined
            : await this.#sorted(reading, plan, limit, KEPT_MAX);
        return places && (await valuesAt(reading, plan, places));
      });
      if (all !== undefined) yield all;
      return all !== undefined;
    }
    // The notes are made before the moment of the scan.
    if (this.#makeNotes !== undefined) await this.#once(async () => {});
    const moment = await this.#moment();
    using _ = defer(() => moment.release());
    this.#mayRestart = false;
    const read = <R>(work: (reading: Reading, plan: Plan) => Promise<R>): Promise<R> =>
      moment.read((items) => this.#planned(items, work), { signal: this.#query.signal });
    let start: Place | undefined;
    for (
      let [leftCount, count] = [limit, FIRST_COUNT];
      leftCount > 0;
      count = Math.min(2 * count, SORTED_MAX)
    ) {
      const stretch = { start, count: Math.min(leftCount, count) };
      const [places, isLast] = await read(async (reading, plan): Promise<[Place[] | undefined, boolean]> => {
        if (isKeyOrder && plan.index === undefined) return [undefined, true];
        if (mustSort(plan)) return [await this.#sorted(reading, plan, leftCount, SORTED_MAX), true];
        const found = await placesOf(reading, plan, stretch);
        return [found, found.length < stretch.count];
      });
      if (places === undefined) return false;
      for (let at = 0; at < places.length; at += FIRST_COUNT)
        yield await read((reading, plan) => valuesAt(reading, plan, places.slice(at, at + FIRST_COUNT)));
      [start, leftCount] = [places.at(-1), isLast ? 0 : leftCount - places.length];
    }
    return true;
  }

  /** All places up to the limit. Undefined if there are too many, and they are wanted in key order. */
  async #sorted(reading: Reading, plan: Plan, limit: number, countMax: number): Promise<Place[] | undefined> {
    const places = await placesOf(reading, plan, { count: Math.min(limit, countMax + 1) });
    const { conditions, order: { terms } = BY_KEY } = this.#query;
    if (places.length <= countMax) return places;
    if (terms.length === 0) return undefined;
    const fixed = conditions.flatMap(({ path, values }) => (values === undefined ? [] : path));
    const sorted = terms.flatMap(({ path, sign }) =>
      fixed.includes(path)
        ? []
        : sign < 0
          ? `{ path: ${described(path)}, descending: true }`
          : described(path),
    );
    const remedy =
      countMax === SORTED_MAX
        ? `declare an index with the fields [${[...fixed.map((path) => described(path)), ...sorted].join(", ")}], or read pages`
        : "in a transaction or a client, read pages instead";
    throw new RangeError(`the scan would sort more than ${countMax} records: ${remedy}`);
  }

  /** Each record is tested again, so that a damaged index never returns a wrong one. */
  async #recordsAt(
    { subject, items, query, counts }: Reading,
    { index }: Plan,
    places: readonly Place[],
  ): Promise<Placed[]> {
    const values = places.length === 0 ? [] : await items.getMany(places.map(({ key }) => RECORDS + key));
    const cells = query.paths.map(() => new Cell());
    counts.records += places.length;
    return places.flatMap((place, at) => {
      const [{ key }, bytes] = [place, values[at]];
      if (bytes === undefined && place.mayExpire === true) {
        if (this.#mayRestart) throw new RecordExpiredSignal();
        return [];
      }
      const value = bytes && decodeRecord(key, bytes);
      if (value === undefined || !meets(query, value, cells))
        throw damageOf(subject.name, index?.name ?? "", key);
      return [{ key, value, place }];
    });
  }

  /** Runs work that returns nothing before its end, so that it can begin again. */
  async #once<R>(work: (reading: Reading, plan: Plan) => Promise<R>): Promise<R> {
    for (let restartsCount = 0; ; restartsCount += 1) {
      this.#mayRestart = restartsCount < RESTARTS_MAX;
      const moment = await this.#moment();
      try {
        return await moment.read((items) => this.#planned(items, work), { signal: this.#query.signal });
      } catch (error) {
        moment.release();
        if (error instanceof NotesWantedSignal)
          await cancellable(error.make(), this.#query.signal, "the query");
        else if (!(error instanceof RecordExpiredSignal)) throw error;
      } finally {
        moment.release();
      }
    }
  }

  async #moment(): Promise<LastingReads> {
    const { takeReadView, read } = this.#access;
    return (await takeReadView?.({ signal: this.#query.signal })) ?? { read, release: () => {} };
  }

  async #planned<R>(items: Reads, work: (reading: Reading, plan: Plan) => Promise<R>): Promise<R> {
    const [subject, query, counts] = [this.#access, this.#query, this.#counts];
    const loadsMax =
      items.rows === undefined && (subject.attempt !== undefined || subject.takeReadView === undefined)
        ? KEPT_MAX
        : Infinity;
    const reading = { subject, items, query, loadsMax, counts };
    const choice = choosePlan(query, await readIndexes(items), (index) => !hasWaiting(subject, index));
    const [makeNotes, { unnoted }] = [this.#makeNotes, choice];
    this.#makeNotes = undefined;
    if (unnoted !== undefined && makeNotes !== undefined)
      throw new NotesWantedSignal(() => makeNotes(unnoted.name));
    let { plan } = choice;
    using _ = defer(() => this.#trace?.({ index: plan.index?.name, ...counts }));
    try {
      return await work(reading, plan);
    } catch (error) {
      if (!(error instanceof TooManyLoadsSignal)) throw error;
      return await work(reading, (plan = tablePlanOf(query)));
    }
  }
}

/** Runs the reads of some queries as steps of one call. */
export function answer<R>(
  access: ReadAccess,
  trace: QueryTrace | undefined,
  ask: (answersTo: (query: Query) => Answers) => Promise<R>,
): Promise<R> {
  return withinOneCall(access, (steps) =>
    ask((query) => new Answers({ ...steps, makeNotes: access.makeNotes }, query, trace)),
  );
}

async function placesOf(reading: Reading, plan: Plan, stretch: Stretch): Promise<Place[]> {
  if (stretch.count === 0) return [];
  return (
    await filled(reading, plan, new Places(reading.query.order ?? BY_KEY, plan.order, stretch))
  ).result();
}

async function filled<S extends Sink>(reading: Reading, plan: Plan, sink: S): Promise<S> {
  await new Matches(reading, plan, sink).run();
  return sink;
}
