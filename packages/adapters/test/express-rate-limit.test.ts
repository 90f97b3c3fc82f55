import express from "express";
import { newFolder } from "@holdfast/workplace";
import { type Options, rateLimit } from "express-rate-limit";
import { describe, expect, onTestFinished, test } from "vitest";
import DefaultStore, { HoldfastStore } from "../src/express-rate-limit.ts";
import { all, evictable, openHere } from "@holdfast/database/test/stage";
import { closedLater, imported, patientFolder, serve, startWorker } from "./stage.ts";

const HOUR_MS = 3_600_000;

function ready(store: HoldfastStore, windowMs: number = HOUR_MS): HoldfastStore {
  store.init({ windowMs });
  return closedLater(store);
}

/** An app behind these limiters. The middleware's own validations judge the stores, and log what they find. */
async function limited(...limiters: readonly Partial<Options>[]): Promise<string> {
  const logged: unknown[] = [];
  const logger = {
    error: (error: unknown) => logged.push(error),
    warn: (error: unknown) => logged.push(error),
  };
  onTestFinished(() => expect(logged).toEqual([]));
  const app = express();
  for (const options of limiters) app.use(rateLimit({ standardHeaders: "draft-7", logger, ...options }));
  return await serve(app.get("/", (_request, response) => void response.send("ok")));
}

async function statusesOf(url: string, count: number): Promise<number[]> {
  const statuses: number[] = [];
  while (statuses.length < count) statuses.push((await fetch(url)).status);
  return statuses;
}

describe("holdfast/express-rate-limit", () => {
  test("requests beyond the limit are refused until the end of the window", async () => {
    const store = closedLater(new DefaultStore(":memory:"));
    const url = await limited({ windowMs: HOUR_MS, limit: 2, store });

    expect(await statusesOf(url, 3)).toEqual([200, 200, 429]);
    const waitSeconds = Number((await fetch(url)).headers.get("retry-after"));
    expect(waitSeconds).toBeGreaterThan(1800);
    expect(waitSeconds).toBeLessThanOrEqual(3601);
  });

  test("two limiters without prefixes count separately", async () => {
    const db = await openHere(":memory:");
    const url = await limited(
      { windowMs: HOUR_MS, limit: 100, store: new HoldfastStore(db) },
      { windowMs: HOUR_MS, limit: 3, store: new HoldfastStore({ db }) },
    );

    expect(await statusesOf(url, 4)).toEqual([200, 200, 200, 429]);
  });

  test("two limiters with equal settings do not share their counters, and find them again after a restart", async () => {
    const folder = await patientFolder();
    const [login, search] = [ready(new HoldfastStore(folder)), ready(new HoldfastStore(openHere(folder)))];
    await login.increment("ada");
    await login.increment("ada");
    expect((await search.increment("ada")).totalHits).toBe(1);
    await Promise.all([login.close(), search.close()]);

    // Limiters with other settings or on other databases may come before them.
    ready(new HoldfastStore(folder), 1000);
    ready(new HoldfastStore(await patientFolder()));
    const again = [ready(new HoldfastStore(folder)), ready(new HoldfastStore(folder))];

    expect(await Promise.all(again.map(async (store) => (await store.get("ada"))?.totalHits))).toEqual([
      2, 1,
    ]);
  });

  test(
    "three processes admit exactly the limit together, and a kill forgets no hit",
    { tags: "long" },
    async () => {
      const folder = await newFolder();
      const text = `const { HoldfastStore } = ${imported("holdfast/express-rate-limit")};
      app.use(${imported("express-rate-limit")}.rateLimit({ windowMs: ${HOUR_MS}, limit: 50, store: new HoldfastStore(folder) }));
      app.get("/", (request, response) => response.send("ok"));`;
      const start = (): ReturnType<typeof startWorker> => startWorker(folder, text);
      const workers = await Promise.all([start(), start(), start()]);

      const answers = await Promise.all(
        workers.flatMap(({ url }) => Array.from({ length: 40 }, () => fetch(url))),
      );
      workers[0].program.child.kill("SIGKILL");

      expect(answers.filter(({ status }) => status === 200)).toHaveLength(50);
      expect(answers.filter(({ status }) => status === 429)).toHaveLength(70);
      expect((await fetch(workers[1].url)).status).toBe(429);
    },
  );

  test("concurrent hits each get a number of their own, in one window", async () => {
    const store = ready(new HoldfastStore(":memory:"));

    const hits = await Promise.all(Array.from({ length: 2000 }, () => store.increment("ada")));

    expect(hits.map(({ totalHits }) => totalHits)).toEqual(hits.map((_, index) => index + 1));
    expect(await store.increment("ada")).toEqual({ totalHits: 2001, resetTime: hits[0]?.resetTime });
  });

  test("a hit that is taken back after its window leaves no counter behind", async () => {
    const db = await openHere(":memory:");
    const store = ready(new HoldfastStore(db), 20);
    await store.increment("ada");
    await expect.poll(() => store.get("ada")).toBeUndefined();

    await store.decrement("ada");

    expect(await all((await db.dataset("express-rate-limit")).scan())).toEqual([]);
    expect((await store.increment("ada")).totalHits).toBe(1);
  });

  test("a hit that is taken back keeps the window, and no count is below zero", async () => {
    const store = ready(new HoldfastStore(":memory:"));
    const { resetTime } = await store.increment("ada");

    await store.decrement("ada");
    await store.decrement("ada");

    expect(await store.get("ada")).toEqual({ totalHits: 0, resetTime });
  });

  test("resetKey ends one window, and resetAll those of its prefix only", async () => {
    const db = await openHere(":memory:");
    const short = ready(new HoldfastStore(db, { prefix: "a" }));
    const long = ready(new HoldfastStore(db, { prefix: "a/b" }));
    await Promise.all([short.increment("b/1"), short.increment("2"), long.increment("1")]);

    await short.resetKey("2");
    expect([await short.get("2"), (await short.get("b/1"))?.totalHits]).toEqual([undefined, 1]);
    await short.resetAll();
    expect([await short.get("b/1"), (await long.get("1"))?.totalHits]).toEqual([undefined, 1]);
  });

  test("any key counts by itself: long, empty, ill-formed, or no string", async () => {
    const store = ready(new HoldfastStore(":memory:"));
    const keys = [`${"é".repeat(5000)}1`, `${"é".repeat(5000)}2`, "", "\ud800", "\ud801", "\0", 7, undefined];

    for (const totalHits of [1, 2])
      for (const key of keys) expect(await store.increment(key as string)).toMatchObject({ totalHits });
  });

  test("the count goes on after an eviction", async () => {
    const { db, evict } = await evictable();
    const store = ready(new HoldfastStore(db));
    await store.increment("ada");

    const rejoined = new Promise<void>((resolve) => db.once("rejoined", resolve));
    await evict();
    await store.get("ada");
    await rejoined;

    expect((await store.increment("ada")).totalHits).toBe(2);
  });

  test("a store needs the window of a limiter", async () => {
    const store = closedLater(new HoldfastStore(":memory:"));

    await expect(store.increment("ada")).rejects.toThrow("pass it to rateLimit");
    expect(() => store.init({ windowMs: 0 })).toThrow(RangeError);
  });

  test("hits that arrive together share one write, after the one that begins their window", async () => {
    const db = await openHere(":memory:");
    const items = await db.dataset("express-rate-limit");
    const store = ready(new HoldfastStore(db));
    await using watcher = items.watch();
    await watcher.ready;

    await Promise.all(Array.from({ length: 100 }, () => store.increment("ada")));

    await items.delete("end");
    let writesCount = 0;
    for await (const { key } of watcher) {
      if (key === "end") break;
      writesCount += 1;
    }
    expect(writesCount).toBe(2);
  });
});
