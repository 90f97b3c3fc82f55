/* The times at which a schedule ticks. */
import { outOfRange } from "@holdfast/environment/internal";
import { type DueSchedule, SETBACK_MS_MAX, type Tick, type Timing } from "@holdfast/job-queue/internal";
import { isPlainZoneName } from "@holdfast/text";
import { Cron } from "croner";
import { checkCronFields } from "./cron-fields.ts";
import type { ScheduleOptions } from "./options.ts";

/** A tick that is at most this late gets a job of its own. After a longer gap, all missed ticks share one. */
const LATE_MS_MAX = 60_000;

/** The maximum number of ticks whose jobs are added in one commit. */
const TICKS_MAX = 16;

const CRON_TEXT = 'five fields of cron, such as "30 2 * * MON-FRI", or six with seconds first';

const ZONE_TEXT = '"UTC", an offset such as "+01:00", or the name of a place such as "Europe/Berlin"';

const OFFSET = /^([-+])([01]\d|2[0-3])(?::?([0-5]\d))?$/;

/** The timing that options ask for, and its first tick. @throws TypeError or RangeError with the cause. */
export function timingOf(
  { cron, everyMs, timeZone }: ScheduleOptions,
  nowMs: number,
): { readonly timing: Timing; readonly nextAtMs: number } {
  if (cron !== undefined && everyMs === undefined)
    return cronTimingOf({ cron, timeZone: timeZone ?? "UTC" }, nowMs);
  if (cron !== undefined || everyMs === undefined)
    throw new TypeError("a schedule needs either cron or everyMs");
  if (timeZone !== undefined)
    throw new TypeError("timeZone applies only to cron: everyMs counts elapsed time");
  return { timing: { everyMs }, nextAtMs: multipleAfter(nowMs, everyMs) };
}

/** The ticks of a schedule that get a job now. */
export function ticksOf(seen: DueSchedule, nowMs: number): Tick {
  const after = nextTickOf(seen.timing);
  // If the stored next tick skips future ticks, it came from a clock that was ahead, and is recomputed.
  if (seen.nextAtMs > nowMs && seen.nextAtMs > (after(nowMs + SETBACK_MS_MAX) ?? Infinity))
    return { seen, timesMs: [], nextAtMs: after(nowMs) };
  if (nowMs - seen.nextAtMs > LATE_MS_MAX) return { seen, timesMs: [seen.nextAtMs], nextAtMs: after(nowMs) };
  const timesMs: number[] = [];
  let nextAtMs: number | undefined = seen.nextAtMs;
  for (
    ;
    nextAtMs !== undefined && nextAtMs <= nowMs && timesMs.length < TICKS_MAX;
    nextAtMs = after(nextAtMs)
  )
    timesMs.push(nextAtMs);
  return { seen, timesMs, nextAtMs };
}

function cronTimingOf(timing: Extract<Timing, { cron: string }>, nowMs: number): ReturnType<typeof timingOf> {
  const { cron, timeZone } = timing;
  checkZone(timeZone, nowMs);
  const fields = cron.trim().split(/\s+/);
  const hasFields = fields.length === 5 || fields.length === 6;
  // A colon is rejected, because the cron library would treat a date and time as a one-off schedule.
  if (cron.includes(":") || !(hasFields || cron.startsWith("@"))) throw outOfRange("cron", CRON_TEXT, cron);
  if (hasFields) checkCronFields(fields);
  const verdict = Cron.validate(cron, cronOptionsOf(timeZone));
  if (!verdict.valid)
    throw new RangeError(
      `${outOfRange("cron", "a valid pattern", cron).message}: ${verdict.message.replace(/^Cron\w*: /, "")}`,
    );
  const nextAtMs = nextTickOf(timing)(nowMs);
  if (nextAtMs === undefined) throw outOfRange("cron", "a time that occurs", cron);
  return { timing, nextAtMs };
}

/** Only a new schedule is checked. A stored one goes on in the zone that it has. */
function checkZone(timeZone: string, nowMs: number): void {
  if (OFFSET.test(timeZone)) return;
  if (!isPlainZoneName(timeZone)) throw outOfRange("timeZone", ZONE_TEXT, timeZone);
  try {
    new Date(nowMs).toLocaleString("en", { timeZone });
  } catch (cause) {
    throw Object.assign(outOfRange("timeZone", ZONE_TEXT, timeZone), { cause });
  }
}

/** Gives the first tick after a time; undefined if there is none. */
function nextTickOf(timing: Timing): (afterMs: number) => number | undefined {
  if ("everyMs" in timing) return (afterMs) => multipleAfter(afterMs, timing.everyMs);
  const cron = new Cron(timing.cron, cronOptionsOf(timing.timeZone));
  return (afterMs) => cron.nextRun(new Date(afterMs))?.getTime();
}

/** As in Vixie cron, only a time with a wildcard or a step is skipped or repeated when the clocks change. */
function cronOptionsOf(timezone: string): NonNullable<Parameters<typeof Cron.validate>[1]> {
  // As a number, an offset needs no `Intl`, and the cron library refuses one that no place has.
  const [, sign, hours, minutes = 0] = OFFSET.exec(timezone) ?? [];
  const zone =
    sign === undefined
      ? { timezone }
      : { utcOffset: (sign === "-" ? -1 : 1) * (60 * Number(hours) + Number(minutes)) };
  return { ...zone, mode: "5-or-6-parts", fixedTimeRule: "no-wildcard" };
}

function multipleAfter(timeMs: number, everyMs: number): number {
  return (Math.floor(timeMs / everyMs) + 1) * everyMs;
}
