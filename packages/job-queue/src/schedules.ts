/*
 * Schedules. A worker works out the times of the ticks that are due, so the server needs no calendar.
 *
 * The jobs of these ticks and the time of the next one are one commit, which counts only if the schedule is still as the worker saw it. So
 * each tick gives one job, however many workers try.
 */
import type { ProcedureItems } from "@holdfast/item-store/internal";
import { Changes } from "./changes.ts";
import {
  endOf,
  numberIn,
  parsed,
  required,
  type Schedule,
  scheduleKey,
  sortable,
  TICK_PREFIX,
  tickKey,
} from "./records.ts";
import { States } from "./states.ts";

/** A schedule, as far as its ticks depend on it. */
export type DueSchedule = Pick<Schedule, "name" | "timing" | "nextAtMs">;

/** The schedules whose next tick has come. */
export interface DueSchedules {
  readonly due: readonly DueSchedule[];
  /** The server's clock. */
  readonly nowMs: number;
  /** Until the first of the others ticks. */
  readonly tickInMs?: number | undefined;
}

/** Moves a schedule on. */
export interface Tick {
  readonly seen: DueSchedule;
  /** The ticks that get a job. */
  readonly timesMs: readonly number[];
  /** Absent if it never ticks again. */
  readonly nextAtMs?: number | undefined;
}

/** The schedules in one answer. */
const DUE_MAX = 64;

/** Makes a schedule, or changes it. With the same timing it keeps its next tick. */
export async function setSchedule(items: ProcedureItems, given: Schedule): Promise<null> {
  const [text] = await items.getMany([scheduleKey(given.name)]);
  const former = parsed<Schedule>(text);
  const schedule =
    former !== undefined && hasSameTiming(former, given) ? { ...given, nextAtMs: former.nextAtMs } : given;
  if (JSON.stringify(schedule) === text) return null;
  const states = new States(items);
  await move(items, states, { from: former, to: schedule });
  states.save();
  return null;
}

/** False if there is no such schedule. Its jobs stay. */
export async function removeSchedule(items: ProcedureItems, name: string): Promise<boolean> {
  const former = await scheduleNamed(items, name);
  if (former === undefined) return false;
  const states = new States(items);
  await move(items, states, { from: former, to: undefined });
  states.save();
  items.useReserve();
  return true;
}

/** A paused queue has none. */
export async function dueSchedules(items: ProcedureItems): Promise<DueSchedules> {
  const { nowMs } = items;
  const states = new States(items);
  const { head, ticks } = await states.read("head", "ticks");
  if (head.isPaused === true || ticks.fromMs === undefined) return { due: [], nowMs };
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
  const due = keys.map((key, index) => {
    const { name, timing, nextAtMs } = required<Schedule>(key, texts[index]);
    return { name, timing, nextAtMs };
  });
  return { due, nowMs, tickInMs: ticks.fromMs === undefined ? undefined : ticks.fromMs - nowMs };
}

/** Adds the jobs of a schedule's ticks, unless another worker has done so. */
export async function tick(items: ProcedureItems, { seen, timesMs, nextAtMs }: Tick): Promise<null> {
  const schedule = await scheduleNamed(items, seen.name);
  if (schedule?.nextAtMs !== seen.nextAtMs || !hasSameTiming(schedule, seen)) return null;
  const states = new States(items);
  const changes = new Changes(items, states);
  const { name, rules, text } = schedule;
  for (const dueAtMs of timesMs) {
    // oxlint-disable-next-line no-restricted-globals -- it formats a given time, and reads no clock
    const id = `${name}@${new Date(dueAtMs).toISOString()}`;
    await changes.make({ add: { id, rules, dueAtMs, text, schedule: name, isNamed: true } });
  }
  await move(items, states, {
    from: schedule,
    to: nextAtMs === undefined ? undefined : { ...schedule, nextAtMs },
  });
  await changes.finish();
  return null;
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
  items.put(scheduleKey(to.name), JSON.stringify(to));
  items.put(tickKey(to), JSON.stringify(to.name));
  ticks.fromMs = Math.min(ticks.fromMs ?? Infinity, to.nextAtMs);
}

function hasSameTiming(one: DueSchedule, other: DueSchedule): boolean {
  return JSON.stringify(one.timing) === JSON.stringify(other.timing);
}
