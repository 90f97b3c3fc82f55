/* A test moves the time of a database in memory. */
import { newFolder } from "@holdfast/workplace";
import { afterEach, expect, test, vi } from "vitest";
// Without patient times: only checks of arguments use this call.
import { open } from "../src/index.ts";
import { openHere } from "./stage.ts";

const HOUR_MS = 3_600_000;

afterEach(() => void vi.useRealTimers());

function arrivals<T>(): { add: (value: T) => void; next: () => Promise<T | undefined>; all: T[] } {
  const all: T[] = [];
  let [wake, takenCount] = [(): void => {}, 0];
  return {
    all,
    add: (value) => (all.push(value), wake()),
    async next() {
      if (all.length === takenCount) await new Promise<void>((resolve) => (wake = resolve));
      return all[(takenCount += 1) - 1];
    },
  };
}

test("items end when fake timers pass their time, and a watch sees it", async () => {
  const db = await openHere(":memory:");
  vi.useFakeTimers({ now: new Date("2031-03-01T00:00:00Z") });
  await db.put("session", "ada", { expiresMs: HOUR_MS });
  const watch = db.watch();
  await watch.ready;

  vi.advanceTimersByTime(HOUR_MS - 1);
  const before = await db.get("session");
  vi.advanceTimersByTime(1);

  expect([before, await db.get("session")]).toEqual(["ada", undefined]);
  expect((await watch[Symbol.asyncIterator]().next()).value).toMatchObject({
    key: "session",
    value: undefined,
  });
  expect(vi.getTimerCount()).toBe(0);
});

test("delays, retries and schedules follow fake timers", async () => {
  vi.useFakeTimers({ now: new Date("2020-03-01T00:00:00Z") });
  const queue = await (await openHere(":memory:")).queue<string>("work");
  const runs = arrivals<string>();
  await queue.add("delayed", { delayMs: HOUR_MS, backoffMs: HOUR_MS });
  await queue.schedule("nightly", { cron: "0 23 * * *", timeZone: "UTC", data: "nightly" });
  queue.work(({ data, attempt }) => {
    runs.add(`${data} ${attempt} at ${new Date().getUTCHours()}`);
    if (data === "delayed" && attempt === 1) throw new Error("once");
  });
  await queue.add("now");
  await runs.next();

  vi.advanceTimersByTime(HOUR_MS);
  await runs.next();
  while ((await queue.counts()).delayed === 0);
  vi.advanceTimersByTime(2 * HOUR_MS);
  await runs.next();
  vi.advanceTimersByTime(20 * HOUR_MS);
  await runs.next();

  expect(runs.all).toEqual(["now 1 at 0", "delayed 1 at 1", "delayed 2 at 3", "nightly 1 at 23"]);
});

test("a given clock moves a database without fake timers", async () => {
  const time = { nowMs: 0 };
  const queue = await (await openHere(":memory:", { clock: () => time.nowMs })).queue("work");
  const runs = arrivals<number>();
  await queue.add("later", { delayMs: HOUR_MS });
  queue.work(() => runs.add(time.nowMs));
  await queue.add("now");
  await runs.next();

  time.nowMs = HOUR_MS;

  expect(await runs.next()).toBe(HOUR_MS);
});

test("a folder keeps real time, and refuses a clock", async () => {
  const folder = await newFolder();
  await expect(open(folder, { clock: Date.now })).rejects.toThrow(/clock needs ":memory:"/);
  await expect(open(":memory:", { clock: () => new Date() as never })).rejects.toThrow(/the result of clock/);
  const db = await openHere(folder);
  vi.useFakeTimers();
  await db.put("session", "ada", { expiresMs: HOUR_MS });

  vi.advanceTimersByTime(2 * HOUR_MS);

  expect(await db.get("session")).toBe("ada");
});
