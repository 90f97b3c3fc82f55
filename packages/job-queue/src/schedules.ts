/*
 * Schedules. A worker computes the times of the ticks that are due, so the server needs no calendar.
 *
 * The jobs of these ticks and the time of the next one are one commit, which applies only if the schedule is still as the worker saw it.
 * So each tick gives one job, however many workers try.
 *
 * Each schedule stores the clock reading from which its next tick was computed. When the clock falls far behind the latest such reading, a
 * review scans all schedules once, and hands the affected ones to a worker as if they were due.
 */
import { encodeJson } from "@holdfast/environment/internal";
import type { ProcedureItems } from "@holdfast/item-store/internal";
import { Changes } from "./changes.ts";
import { indexJobs } from "./index-jobs.ts";
import { locate } from "./locate.ts";
import {
  endOf,
  numberIn,
  parsed,
  required,
  type Roster,
  rosterKey,
  type Schedule,
  SCHEDULE_PREFIX,
  scheduleKey,
  sortable,
  TICK_PREFIX,
  tickKey,
} from "./records.ts";
import { States, type Ticks } from "./states.ts";

/** The fields of a schedule that are needed to compute its ticks. */
export type DueSchedule = Pick<Schedule, "name" | "timing" | "nextAtMs" | "sinceMs">;

/** The schedules whose next tick has come. */
export interface DueSchedules {
  readonly due: readonly DueSchedule[];
  /** The server's clock. */
  readonly nowMs: number;
  /** The time until the earliest tick of any schedule. */
  readonly tickInMs?: number | undefined;
}

/** A request to add the jobs of a schedule's due ticks, and to advance it to its next tick. */
export interface Tick {
  readonly seen: DueSchedule;
  /** The ticks that get a job. */
  readonly timesMs: readonly number[];
  /** Absent if the schedule never ticks again. */
  readonly nextAtMs?: number | undefined;
  /** The clock reading from which `nextAtMs` was computed. The default is the current time. */
  readonly sinceMs?: number | undefined;
}

/** The maximum number of schedules in one reply. */
const DUE_MAX = 64;

/** If the clock goes back by at most this much, no tick is repeated. After a larger jump, the earlier time is considered wrong. */
export const SETBACK_MS_MAX: number = 60_000;

/**
 * Creates or updates a schedule. If the timing is unchanged, so is the next tick. Otherwise a tick that is already due
 * gets its job now.
 */
export async function setSchedule(items: ProcedureItems, given: Schedule): Promise<null> {
  const { nowMs } = items;
  const [text] = await items.getMany([scheduleKey(given.name)]);
  const former = parsed<Schedule>(text);
  const goesOn =
    former !== undefined && hasSameTiming(former, given) && !isAhead(former.sinceMs ?? nowMs, nowMs);
  const { nextAtMs, sinceMs } = goesOn ? former : { ...given, sinceMs: given.sinceMs ?? nowMs };
  const schedule = { ...given, nextAtMs, sinceMs, lastAtMs: former?.lastAtMs };
  if (encodeJson(schedule) === text) return null;
  const isOwed = former !== undefined && former.nextAtMs <= nowMs && former.nextAtMs < nextAtMs;
  const states = new States(items);
  const to = isOwed ? await addJobs(items, states, { schedule, timesMs: [former.nextAtMs] }) : schedule;
  await move(items, states, { from: former, to });
  states.save();
  return null;
}

/** The earliest time at which a worker needs to ask for due schedules. */
export function firstTickMs(ticks: Ticks, nowMs: number): number {
  return needsReview(ticks, nowMs) ? nowMs : (ticks.fromMs ?? Infinity);
}

/** Removes a schedule, but not its jobs. Returns false if there is no such schedule. */
export async function removeSchedule(items: ProcedureItems, name: string): Promise<boolean> {
  const former = await scheduleNamed(items, name);
  if (former === undefined) return false;
  const states = new States(items);
  await move(items, states, { from: former, to: undefined });
  states.save();
  items.useReserve();
  return true;
}

/** Returns the schedules whose next tick is due. A paused queue has none. */
export async function dueSchedules(items: ProcedureItems): Promise<DueSchedules> {
  const { nowMs } = items;
  const states = new States(items);
  const { head, ticks } = await states.read("head", "ticks");
  if (head.isPaused === true || ticks.fromMs === undefined) return { due: [], nowMs };
  if (needsReview(ticks, nowMs)) return { due: await review(items, states), nowMs, tickInMs: 0 };
  const range = { from: TICK_PREFIX + sortable(ticks.fromMs), to: endOf(TICK_PREFIX), limit: DUE_MAX };
  const first = (await items.scan(range)).map(({ key, value }) => ({
    atMs: numberIn(key),
    name: parsed<string>(value),
  }));
  const keys = first.filter(({ atMs }) => atMs <= nowMs).map(({ name }) => scheduleKey(name));
  const texts = await items.getMany(keys);
  if (first[0]?.atMs !== ticks.fromMs) {
    ticks.fromMs = first[0]?.atMs;
    states.changed("ticks");
    states.save();
    items.useReserve();
  }
  const due = keys.map((key, index) => dueOf(required<Schedule>(key, texts[index])));
  return { due, nowMs, tickInMs: ticks.fromMs === undefined ? undefined : ticks.fromMs - nowMs };
}

/** Adds the jobs of a schedule's ticks, unless another worker has done so. */
export async function tick(items: ProcedureItems, { seen, timesMs, nextAtMs, sinceMs }: Tick): Promise<null> {
  const schedule = await scheduleNamed(items, seen.name);
  if (schedule?.nextAtMs !== seen.nextAtMs || !hasSameTiming(schedule, seen)) return null;
  // After the clock was set back, the same `nextAtMs` can recur, so `sinceMs` must match too.
  if (seen.sinceMs !== undefined && seen.sinceMs !== schedule.sinceMs) return null;
  // Finding the schedule's last job needs the index by id. The worker retries until the index is complete.
  if (schedule.skipIfUnfinished === true && !(await indexJobs(items))) return null;
  const states = new States(items);
  const ticked = await addJobs(items, states, { schedule, timesMs });
  await move(items, states, {
    from: schedule,
    to: nextAtMs === undefined ? undefined : { ...ticked, nextAtMs, sinceMs: sinceMs ?? items.nowMs },
  });
  states.save();
  if (timesMs.length === 0) items.useReserve();
  return null;
}

/** Re-evaluates the ticks that were skipped because a job seemed active, when its worker has turned out to be dead. */
export async function makeUpTicks(
  items: ProcedureItems,
  states: States,
  { skipped = {} }: Roster,
): Promise<void> {
  for (const [name, atMs] of Object.entries(skipped)) {
    const schedule = await scheduleNamed(items, name);
    if (schedule === undefined || (schedule.lastAtMs ?? Infinity) >= atMs) continue;
    items.put(scheduleKey(name), encodeJson(await addJobs(items, states, { schedule, timesMs: [atMs] })));
  }
}

/** Records a skipped tick in the roster that holds the unfinished job. If that worker proves dead, the tick is re-evaluated. */
async function noteSkipped(
  items: ProcedureItems,
  states: States,
  { key, name, atMs }: { readonly key: string; readonly name: string; readonly atMs: number },
): Promise<void> {
  const keys = (await states.read("head")).head.workers.map(rosterKey);
  const texts = await items.getMany(keys);
  for (const [index, each] of keys.entries()) {
    const roster = parsed<Roster>(texts[index]);
    if (roster?.keys.includes(key) === true)
      items.put(each, encodeJson({ ...roster, skipped: { ...roster.skipped, [name]: atMs } }));
  }
}

/** Adds the jobs for these ticks, and returns the schedule with `lastAtMs` updated. */
async function addJobs(
  items: ProcedureItems,
  states: States,
  { schedule, timesMs }: { readonly schedule: Schedule; readonly timesMs: readonly number[] },
): Promise<Schedule> {
  const { name, rules, text, skipIfUnfinished = false, lastAtMs } = schedule;
  const last =
    skipIfUnfinished && lastAtMs !== undefined ? await locate(items, jobIdOf(name, lastAtMs)) : undefined;
  // A clock that was set back can reach the last tick again, which must not get a second job.
  const addedMs = timesMs.filter((atMs) => atMs !== lastAtMs).slice(0, skipIfUnfinished ? 1 : undefined);
  if (last !== undefined && last.ending === undefined) {
    for (const atMs of addedMs) await noteSkipped(items, states, { key: last.key, name, atMs });
    return schedule;
  }
  const changes = new Changes(items, states);
  for (const dueAtMs of addedMs)
    await changes.make({
      add: { id: jobIdOf(name, dueAtMs), rules, dueAtMs, text, schedule: name, isNamed: true },
    });
  await changes.finish();
  return { ...schedule, lastAtMs: addedMs.at(-1) ?? lastAtMs };
}

function jobIdOf(name: string, tickMs: number): string {
  // oxlint-disable-next-line no-restricted-globals -- it formats a given time, and reads no clock
  return `${name}@${new Date(tickMs).toISOString()}`;
}

/** True if `sinceMs` came from a clock that was far ahead. An unknown reading is treated as ahead. */
function isAhead(sinceMs: number | undefined, nowMs: number): boolean {
  return sinceMs === undefined || sinceMs > nowMs + SETBACK_MS_MAX;
}

function needsReview({ fromMs, sinceMs, reviewFrom }: Ticks, nowMs: number): boolean {
  return fromMs !== undefined && (reviewFrom !== undefined || isAhead(sinceMs, nowMs));
}

/**
 * Scans one page of schedules for ticks computed by a clock that was ahead. The scan moves past such a schedule only
 * after a worker has corrected it.
 */
async function review(items: ProcedureItems, states: States): Promise<readonly DueSchedule[]> {
  const { nowMs } = items;
  const { ticks } = await states.read("ticks");
  if (isAhead(ticks.sinceMs, nowMs)) Object.assign(ticks, { sinceMs: nowMs, reviewFrom: undefined });
  const range = { from: ticks.reviewFrom ?? SCHEDULE_PREFIX, to: endOf(SCHEDULE_PREFIX), limit: DUE_MAX };
  const page = (await items.scan(range)).map(({ value }) => dueOf(parsed<Schedule>(value)));
  const ahead = page.filter(({ sinceMs }) => isAhead(sinceMs, nowMs));
  const next = ahead[0] ?? page[DUE_MAX - 1];
  ticks.reviewFrom = next && scheduleKey(next.name);
  states.changed("ticks");
  states.save();
  items.useReserve();
  return ahead;
}

function dueOf({ name, timing, nextAtMs, sinceMs }: Schedule): DueSchedule {
  return { name, timing, nextAtMs, sinceMs };
}

async function scheduleNamed(items: ProcedureItems, name: string): Promise<Schedule | undefined> {
  return parsed<Schedule>((await items.getMany([scheduleKey(name)]))[0]);
}

async function move(
  items: ProcedureItems,
  states: States,
  { from, to }: Readonly<Record<"from" | "to", Schedule | undefined>>,
): Promise<void> {
  const { ticks } = await states.read("ticks");
  states.changed("ticks");
  if (from !== undefined) for (const key of [scheduleKey(from.name), tickKey(from)]) items.delete(key);
  if (to === undefined) return;
  items.put(scheduleKey(to.name), encodeJson(to));
  items.put(tickKey(to), encodeJson(to.name));
  if (ticks.fromMs === undefined) ticks.sinceMs = to.sinceMs;
  else if (ticks.sinceMs !== undefined) ticks.sinceMs = Math.max(ticks.sinceMs, to.sinceMs ?? 0);
  ticks.fromMs = Math.min(ticks.fromMs ?? Infinity, to.nextAtMs);
}

function hasSameTiming(one: DueSchedule, other: DueSchedule): boolean {
  return encodeJson(one.timing) === encodeJson(other.timing);
}
