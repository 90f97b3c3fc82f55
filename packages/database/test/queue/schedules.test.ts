/* Jobs at fixed times. */
import { describe, expect, test } from "vitest";
import type { Job, ScheduleOptions } from "../../src/index.ts";
import { ticksOf, timingOf } from "../../src/queue/timing.ts";
import { queueIn, until } from "./stage.ts";

/** The next ticks after a time, if a worker is there for each. */
function ticksAfter(time: string, options: ScheduleOptions, count: number): string[] {
  const { timing, nextAtMs } = timingOf(options, Date.parse(time));
  const times = [nextAtMs];
  for (let atMs = nextAtMs; times.length < count; times.push(atMs))
    atMs = ticksOf({ name: "a", timing, nextAtMs: atMs }, atMs).nextAtMs ?? 0;
  return times.map((ms) => new Date(ms).toISOString().slice(5, 16));
}

test("each tick gives one job, however many workers make the same call", async () => {
  const { mail } = await queueIn();
  const jobs: Job[] = [];
  for (let count = 0; count < 3; count += 1) mail.work((job) => jobs.push(job));

  await Promise.all([1, 2, 3].map(() => mail.schedule("digest", { everyMs: 100, data: { to: "all" } })));

  await until(() => jobs.length >= 6);
  expect(await mail.unschedule("digest")).toBe(true);
  await until(async () => (await mail.counts()).waiting + (await mail.counts()).active === 0);
  const times = jobs.map(({ id }) => Date.parse(id.replace("digest@", ""))).sort((a, b) => a - b);
  expect(times).toEqual(times.map((_, index) => Number(times[0]) + 100 * index));
  expect(jobs[0]).toMatchObject({ schedule: "digest", data: { to: "all" } });
  expect([await mail.schedules(), await mail.unschedule("digest")]).toEqual([[], false]);
});

test("a worker without room still adds the jobs of a schedule that is made after its start", async () => {
  const { mail } = await queueIn();
  const gate = Promise.withResolvers<void>();
  await mail.add(0);
  mail.work(() => gate.promise);
  await until(async () => (await mail.counts()).active === 1);

  await mail.schedule("beat", { everyMs: 100, priority: 3 });

  await until(async () => (await mail.counts()).waiting >= 2);
  const { jobs } = await mail.list("waiting", { limit: 1 });
  gate.resolve();
  expect(jobs).toMatchObject([{ schedule: "beat", priority: 3, data: null }]);
});

test("the same timing keeps the next tick, and another one moves it", async () => {
  const { mail } = await queueIn();
  await mail.schedule("a", { everyMs: 100 });
  const [first] = await mail.schedules();
  await until(() => Date.now() > Number(first?.nextAtMs));

  await mail.schedule("a", { everyMs: 100, data: 1 });
  const [same] = await mail.schedules();
  await mail.schedule("a", { cron: "0 3 * * *", timeZone: "Asia/Tokyo" });

  expect(same).toEqual({ ...first, data: 1 });
  const [moved] = await mail.schedules();
  expect([moved, new Date(Number(moved?.nextAtMs)).getUTCHours()]).toEqual([
    { name: "a", cron: "0 3 * * *", timeZone: "Asia/Tokyo", data: null, nextAtMs: expect.any(Number) },
    18,
  ]);
});

test("counts does not overtake a change of a schedule that adds the job of a due tick", async () => {
  const { mail } = await queueIn();
  await mail.schedule("a", { everyMs: 100 });
  const [first] = await mail.schedules();
  await expect.poll(() => Date.now()).toBeGreaterThan(Number(first?.nextAtMs));

  const changes = ["@yearly", "@monthly"].map((cron) => mail.schedule("a", { cron }));
  const [counts, schedules] = await Promise.all([mail.counts(), mail.schedules(), ...changes]);

  expect(counts.waiting).toBe(1);
  expect(schedules).toMatchObject([{ cron: "@monthly" }]);
});

test("calls on a tick's job do not overtake the change of the schedule that adds it", async () => {
  const { mail } = await queueIn();
  await mail.schedule("a@b", { everyMs: 100 });
  const dueAtMs = Number((await mail.schedules())[0]?.nextAtMs);
  const id = `a@b@${new Date(dueAtMs).toISOString()}`;
  await expect.poll(() => Date.now()).toBeGreaterThan(dueAtMs);

  const calls = [mail.schedule("a@b", { cron: "@yearly" }), mail.get(id), mail.remove(id)];

  expect(await Promise.all(calls)).toMatchObject([undefined, { state: "waiting" }, true]);
});

test.each([
  [{}, "either cron or everyMs"],
  [{ cron: "* * * * *", everyMs: 1000 }, "either cron or everyMs"],
  [{ cron: "61 * * * *" }, /^cron must be .*minute: 61/],
  [{ cron: "every day" }, /^cron must be five fields/],
  [{ cron: "2030-01-01T00:00:00" }, /^cron must be five fields/],
  [{ cron: "0 0 31 2 *" }, /^cron must be a time that occurs/],
  [{ cron: "0 0 * * *", timeZone: "Mars/Olympus" }, /^timeZone must be .*Mars/],
  [{ cron: "0 9 * * *", timeZone: "BST" }, /^timeZone must be .*name of a place.*BST/],
  [{ cron: "0 9 * * *", timeZone: "est" }, /^timeZone must be .*name of a place/],
  [{ cron: "0 9 * * *", timeZone: "Etc/GMT+1" }, /^timeZone must be .*an offset/],
  [{ everyMs: 1000, timeZone: "UTC" }, "timeZone applies only to cron"],
  [{ everyMs: 99 }, /^everyMs must/],
  [{ every: 1000 }, "everyMs"],
])("the schedule %j is refused with the cause", async (options, cause) => {
  const { mail } = await queueIn();

  await expect(mail.schedule("a", options as ScheduleOptions)).rejects.toThrow(cause);
});

describe("the ticks", () => {
  const night = { cron: "30 2 * * *", timeZone: "Europe/Berlin" };
  const hourly = { ...night, cron: "30 * * * *" };

  test("a time that the clocks skip ticks at the end of the gap, and one that they repeat ticks once", () => {
    expect(ticksAfter("2027-03-27T00:00Z", night, 3)).toEqual(["03-27T01:30", "03-28T01:00", "03-29T00:30"]);
    expect(ticksAfter("2027-10-30T00:00Z", night, 3)).toEqual(["10-30T00:30", "10-31T00:30", "11-01T01:30"]);
  });

  test("a time with a wildcard follows the hours that pass", () => {
    expect(ticksAfter("2027-03-28T00:00Z", hourly, 3)).toEqual(["03-28T00:30", "03-28T01:30", "03-28T02:30"]);
    expect(ticksAfter("2027-10-31T00:00Z", hourly, 3)).toEqual(["10-31T00:30", "10-31T01:30", "10-31T02:30"]);
  });

  test("ticks that are up to a minute late each get a job, and after a longer gap all share one", () => {
    const seen = { name: "a", timing: { everyMs: 20_000 }, nextAtMs: 0 };

    expect(ticksOf(seen, 60_000)).toMatchObject({ timesMs: [0, 20_000, 40_000, 60_000], nextAtMs: 80_000 });
    expect(ticksOf(seen, 60_001)).toMatchObject({ timesMs: [0], nextAtMs: 80_000 });
  });
});

test.each([
  ["+01:00", "07-01T08:00"],
  ["-0530", "07-01T14:30"],
  ["+00", "07-01T09:00"],
  ["Etc/UTC", "07-01T09:00"],
  ["Europe/London", "07-01T08:00"],
  ["Singapore", "07-01T01:00"],
])("9:00 in the zone %s is %s in UTC", (timeZone, tick) => {
  expect(ticksAfter("2030-07-01T00:00Z", { cron: "0 9 * * *", timeZone }, 1)).toEqual([tick]);
});

test.each([
  [{ cron: "0 9 * * *", timeZone: "EST" }, "2030-01-02T14:00Z"],
  [{ cron: "30 18 1-7 * */7", timeZone: "UTC" }, "2030-01-02T18:30Z"],
])("the stored schedule %j goes on, although a new one would be refused", (timing, next) => {
  const nowMs = Date.parse("2030-01-01T20:00Z");

  expect(ticksOf({ name: "a", timing, nextAtMs: nowMs }, nowMs).nextAtMs).toBe(Date.parse(next));
});

test.each([
  ["30 18 1-7 * */7", ["01-06T18:30 02-03T18:30", "01-01T18:30 01-02T18:30"]],
  ["0 0 0 */10 * MON", ["01-21T00:00 02-11T00:00", "01-07T00:00 01-11T00:00"]],
  ["0/15 * * * *", ["01-01T00:15 01-01T00:30"]],
  ["0 0 1,20/5 * *", ["01-20T00:00 01-25T00:00"]],
  ["0 0 1 FEB/3 *", ["02-01T00:00 05-01T00:00"]],
  ["0 /6 * * *", ["01-01T06:00 01-01T12:00"]],
])("%s is refused with the patterns that say what is meant", async (cron, ticks) => {
  const { mail } = await queueIn();

  const refusal = String(await mail.schedule("a", { cron }).catch((error: unknown) => error));

  const advised = Array.from(refusal.matchAll(/(?:write|or|as in) "(.+?)"/g), ([, pattern]) => pattern);
  expect(advised.map((each) => ticksAfter("2030-01-01T00:00Z", { cron: each }, 2).join(" "))).toEqual(ticks);
});

test.each([
  ["0 0 */10 * *", "01-11T00:00"],
  ["0 0 * * */3", "01-02T00:00"],
  ["0 0 20 * MON", "01-07T00:00"],
])("%s has one meaning, and ticks first at %s", (cron, tick) => {
  expect(ticksAfter("2030-01-01T00:00Z", { cron }, 1)).toEqual([tick]);
});
