/*
 * The records that a release kept in a folder mean the same today, and work goes on with them. `fixtures/make-folder.mjs` and
 * `make-records.mjs` say what they are.
 */
import { HoldfastStore as LimitStore } from "@holdfast/adapters/express-rate-limit";
import { HoldfastStore as SessionStore } from "@holdfast/adapters/express-session";
import { HoldfastStore as FastifyStore } from "@holdfast/adapters/fastify-session";
import { KEYV_5 } from "@holdfast/adapters/test/keyv-versions";
import { holdfastDriver } from "@holdfast/adapters/unstorage";
import { all } from "@holdfast/database/test/stage";
import { describe, expect, onTestFinished, test } from "vitest";
import type { ActiveJob } from "../../src/index.ts";
import { FAR_END_MS } from "../fixtures/contents.mjs";
import {
  CENTURY_MS,
  ENCODED,
  FILLING,
  LIMIT_BYTES,
  LONG_KEY,
  sessionOf,
} from "../fixtures/folder-contents.mjs";
import { withFixture } from "./released-fixture.ts";

const CLIENT = "192.0.2.1";

/** The key, the value as JSON, and 128 bytes. */
const ITEM_BYTES = "item/0".length + FILLING.length + 2 + 128;

const SINCE_FORMAT_4 = [
  "0.3.0-dev+6fe6724d",
  "0.3.0-dev+311e78c2",
  "0.3.0",
  "0.4.0",
  "0.5.0",
  "0.6.0",
  "0.7.0",
];

describe.each(["0.3.0-dev", ...SINCE_FORMAT_4])("in a folder of release %s", (release) => {
  const withFolder = withFixture.bind(undefined, `${release}/folder`);

  test("each job has its state, and a worker does those that are due, also that of a killed worker", () =>
    withFolder(async (db) => {
      const mail = await db.queue<{ to: string }>("mail");
      expect(await mail.counts()).toEqual({ waiting: 2, delayed: 3, active: 1, failed: 1, done: 1 });
      expect(await mail.failed()).toMatchObject([
        { id: "failed", data: { to: "failed" }, attempts: 1, error: "no such mailbox" },
      ]);
      for (const id of ["done", "failed", "retried", "active", "first", "due", "far"])
        expect(await mail.add({ to: "nobody" }, { id })).toEqual({ id, isNew: false });

      expect(await mail.retry("failed")).toBe(true);
      await mail.add({ to: "new" });
      const started: string[] = [];
      await new Promise((ended) => {
        const worker = mail.work(({ data, attempt }) => {
          if (started.push(`${data.to} ${attempt}`) === 7) ended(worker.close());
        });
      });

      // The job of the killed worker returns whenever its lease has ended.
      expect(started.filter((job) => job !== "active 2")).toEqual([
        "first 1",
        "second 1",
        "retried 2",
        "due 1",
        "failed 1",
        "new 1",
      ]);
      expect(await mail.counts()).toEqual({ waiting: 0, delayed: 1, active: 0, failed: 0, done: 8 });
    }));

  test("its jobs are found, replaced and removed by their ids", () =>
    withFolder(async (db) => {
      const mail = await db.queue<{ to: string }>("mail");
      await mail.add({ to: "urgent" }, { id: "urgent", priority: 1 });

      await db.transaction((own) => own.in(mail).add({ to: "near" }, { id: "far", replace: true }));

      const ids = ["done", "failed", "retried", "active", "first", "far", "urgent"];
      const states = await Promise.all(ids.map(async (id) => (await mail.get(id))?.state));
      expect(states).toEqual([undefined, "failed", "delayed", "active", "waiting", "waiting", "waiting"]);
      expect([await mail.remove("first"), await mail.remove("due")]).toEqual([true, true]);
      expect((await mail.list("waiting")).jobs.map(({ data }) => data.to)).toEqual([
        "urgent",
        "second",
        "near",
      ]);
      expect(await mail.counts()).toEqual({ waiting: 3, delayed: 1, active: 1, failed: 1, done: 1 });
    }));

  test("its jobs in each state can be cancelled, also that of its killed worker", () =>
    withFolder(async (db) => {
      const mail = await db.queue<{ to: string }>("mail");
      const ids = ["done", "active", "failed", "first", "retried", "due", "far"];

      const cancelled = await Promise.all(ids.map((id) => mail.cancel(id)));

      expect(cancelled).toEqual(ids.map((id) => id !== "done"));
      expect(await mail.counts()).toEqual({ waiting: 1, delayed: 0, active: 0, failed: 0, done: 1 });
      expect(await new Promise((resolve) => mail.work(({ data }) => resolve(data.to)))).toBe("second");
    }));

  test("its jobs in each state can be changed, followed and limited, beside jobs that are kept", () =>
    withFolder(async (db) => {
      const keep = { keepCompleted: { count: 1 }, keepFailed: { count: 0 } };
      const mail = await db.queue<{ to: string }, string>("mail", keep);
      // Its jobs have the rules with which they were added.
      await expect(mail.waitUntilFinished("first")).rejects.toMatchObject({ facts: { reason: "not-kept" } });
      await expect(mail.waitUntilFinished("failed")).rejects.toMatchObject({
        facts: { error: "no such mailbox" },
      });
      await expect(mail.waitUntilFinished("done")).rejects.toMatchObject({
        code: "ERR_HOLDFAST_JOB_UNAVAILABLE",
      });
      const ids = ["done", "active", "failed", "first", "retried", "far"];
      const updated = await Promise.all(ids.map((id) => mail.updateData(id, { to: `new ${id}` })));
      const promoted = await Promise.all(ids.map((id) => mail.promote(id)));
      expect(updated).toEqual([false, false, true, true, true, true]);
      expect(promoted).toEqual([false, false, false, false, true, true]);

      await mail.setGlobalConcurrency(1);
      await mail.setGlobalRateLimit({ max: 2, durationMs: 10 });
      await mail.add({ to: "again" }, { id: "due", runAgain: true });
      await mail.add({ to: "nobody" }, { attempts: 1 });
      await mail.add({ to: "last" }, { id: "last" });
      const events = mail.events({ id: "active" });
      await events.ready;
      const started: string[] = [];
      const handle = async (job: ActiveJob<{ to: string }>): Promise<string> => {
        started.push(`${job.data.to} ${job.attempt}`);
        await job.updateProgress(50);
        if (job.data.to === "nobody") throw new Error("no address");
        return `sent ${job.data.to}`;
      };
      const failures: string[] = [];
      mail.work(handle, { concurrency: 4 }).on("failed", (_job, { message }) => failures.push(message));

      expect(await mail.waitUntilFinished("due")).toBe("sent again");
      expect(await mail.waitUntilFinished("last")).toBe("sent last");
      // The job of the killed worker has the only place, so it is the first. The retry was due already, so `promote` has not moved it.
      expect(started.join(", ")).toBe(
        "active 2, new first 1, second 1, new retried 2, again 1, new far 1, nobody 1, last 1",
      );
      expect((await all(events)).map(({ type }) => type)).toEqual([
        "retried",
        "active",
        "progress",
        "completed",
      ]);
      expect(failures).toEqual(["no address"]);
      expect(await mail.failed()).toMatchObject([
        { id: "failed", data: { to: "new failed" }, error: "no such mailbox" },
      ]);
      expect((await mail.list("completed")).jobs).toMatchObject([
        { id: "last", result: "sent last", progress: 50 },
      ]);
      expect(await mail.counts()).toEqual({
        waiting: 0,
        delayed: 0,
        active: 0,
        failed: 1,
        done: 8,
        completed: 1,
      });
    }));

  test("a full dataset refuses or drops its oldest items, as its stored limit says", () =>
    withFolder(async (db) => {
      const [uploads, recent] = [await db.dataset("uploads"), await db.dataset("recent")];
      const full = { limitBytes: LIMIT_BYTES, usedBytes: 7 * ITEM_BYTES };
      const itemsOf = (numbers: readonly number[]): unknown =>
        numbers.map((number) => ({ key: `item/${number}`, value: FILLING }));
      expect(await uploads.usage()).toEqual({ ...full, whenFull: "refuse" });
      // It frees more than it needs: two items at a time.
      const dropped = { limitBytes: LIMIT_BYTES, usedBytes: 6 * ITEM_BYTES };
      expect(await recent.usage()).toEqual({ ...dropped, whenFull: "drop-oldest" });

      await expect(uploads.put("item/7", FILLING)).rejects.toMatchObject({
        code: "ERR_HOLDFAST_DATASET_FULL",
      });
      await uploads.delete("item/0");
      await uploads.put("item/7", FILLING);
      await recent.put("item/6", FILLING);
      await recent.put("item/7", FILLING);

      expect(await all(uploads.scan())).toEqual(itemsOf([1, 2, 3, 4, 5, 6, 7]));
      expect(await all(recent.scan())).toEqual(itemsOf([0, 1, 2, 3, 6, 7]));
      expect([await uploads.usage(), await recent.usage()]).toMatchObject([full, dropped]);
    }));

  test("users are still logged in, unless their cookie has ended", () =>
    withFolder(async (db) => {
      const [store, shop] = [new SessionStore(db), new SessionStore(db, { prefix: "shop" })];
      expect(await store.get("ended")).toBeNull();
      expect(await store.get(LONG_KEY)).toEqual(sessionOf("alan", FAR_END_MS));
      expect(await store.all()).toEqual([
        { id: "ada", ...sessionOf("ada", FAR_END_MS) },
        { id: LONG_KEY, ...sessionOf("alan", FAR_END_MS) },
      ]);

      await store.touch(LONG_KEY, sessionOf("stale", FAR_END_MS + CENTURY_MS));
      await store.destroy("ada");
      await store.set("new", sessionOf("edsger", FAR_END_MS));

      expect(await store.all()).toEqual([
        { id: LONG_KEY, ...sessionOf("alan", FAR_END_MS + CENTURY_MS) },
        { id: "new", ...sessionOf("edsger", FAR_END_MS) },
      ]);
      expect(await shop.get("ada")).toEqual(sessionOf("customer", FAR_END_MS));
    }));

  test("each rate limiter goes on with its own count, in the window that had begun", () =>
    withFolder(async (db) => {
      const hits = [];
      for (const prefix of [undefined, undefined, "login", "ended"]) {
        const store = new LimitStore(db, { prefix });
        onTestFinished(() => store.close());
        store.init({ windowMs: CENTURY_MS, limit: 100 });
        hits.push(await store.increment(CLIENT));
      }

      expect(hits.map(({ totalHits }) => totalHits)).toEqual([4, 3, 5, 1]);
      expect(hits.slice(0, 3).map(({ resetTime }) => resetTime.getUTCFullYear())).toEqual([2119, 2119, 2119]);
    }));

  test("a Keyv cache has its entries, its namespaces and its limit", () =>
    withFolder(async (db) => {
      // The folders were written through Keyv 5, which passes other keys to its store than Keyv 6.
      const { createKeyv } = KEYV_5;
      const [cache, pages] = [createKeyv(db), createKeyv(db, { namespace: "pages" })];
      expect(await cache.get(["answer", "bytes", LONG_KEY, "ended"])).toEqual([
        { value: 42 },
        Buffer.from([0, 255]),
        "long",
        undefined,
      ]);
      expect(await (await db.dataset("keyv")).usage()).toMatchObject({ limitBytes: 1 << 20 });

      await cache.clear();
      await cache.set("new", 1);

      expect(await cache.get(["answer", "bytes", LONG_KEY, "new"])).toEqual([
        undefined,
        undefined,
        undefined,
        1,
      ]);
      expect(await pages.get("answer")).toBe("<p>42</p>");
    }));
});

describe.each(SINCE_FORMAT_4)("among the further records of release %s", (release) => {
  const withRecords = withFixture.bind(undefined, `${release}/records`);

  test("each encoding gives the values that were stored", () =>
    withRecords(async (db) => {
      for (const encoding of ["json", "text", "bytes", "structured"] as const) {
        const entries = await all((await db.dataset(encoding, { encoding })).scan());
        expect(Object.fromEntries(entries.map(({ key, value }) => [key, value]))).toEqual(ENCODED[encoding]);
      }
    }));

  test("a paused queue has its priorities and its schedule, and goes on when it is resumed", () =>
    withRecords(async (db) => {
      const reports = await db.queue<string>("reports");
      expect(await reports.isPaused()).toBe(true);
      expect(await reports.schedules()).toMatchObject([{ name: "nightly", timeZone: "Europe/Berlin" }]);
      expect(await reports.get("far")).toMatchObject({ state: "delayed", priority: 2 });

      await reports.resume();
      const started: string[] = [];
      await new Promise((ended) => {
        const worker = reports.work(({ data }) => {
          if (started.push(data) === 3) ended(worker.close());
        });
      });

      expect(started).toEqual(["urgent", "usual", "nightly"]);
    }));

  test("a schedule keeps its due tick when it is changed, and a promoted job keeps its priority", () =>
    withRecords(async (db) => {
      const reports = await db.queue<string, number>("reports", { keepCompleted: { count: 1 } });

      await reports.schedule("nightly", { cron: "0 0 29 2 *", data: "rare", skipIfUnfinished: true });
      await reports.promote("far");
      await reports.resume();
      const started: string[] = [];
      reports.work(({ data }) => started.push(data));

      expect(await reports.waitUntilFinished("nightly@2020-01-01T01:30:00.000Z")).toBe(4);
      expect(started).toEqual(["far", "urgent", "usual", "rare"]);
    }));

  test("unstorage has its items, and Fastify its session", () =>
    withRecords(async (db) => {
      const storage = holdfastDriver(db);

      expect(await storage.getKeys()).toEqual([LONG_KEY, "pages:home", "pages:logo"]);
      expect([await storage.getItem("pages:home"), await storage.getItemRaw("pages:logo")]).toEqual([
        "<p>42</p>",
        Uint8Array.of(0, 255),
      ]);
      expect((await storage.getMeta("pages:logo"))?.ttl).toBeGreaterThan(CENTURY_MS / 2000);
      expect(await new FastifyStore(db).get("ada")).toEqual(sessionOf("ada", FAR_END_MS));
    }));
});
