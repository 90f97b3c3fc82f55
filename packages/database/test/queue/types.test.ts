/* Data, results and progress keep their types, on each way into a queue and out of it. */
import { shown } from "@holdfast/values/test/arbitraries";
import { newFolder, useWorkplace } from "@holdfast/workplace";
import { describe, expect, test } from "vitest";
import type { Database, Queue } from "../../src/index.ts";
import { drained, NO_JOBS, queueIn } from "./stage.ts";

const place = useWorkplace();

const KEPT = { attempts: 1, keepCompleted: { count: 99 } };

const DUE_AT = new Date("2020-01-01");

const ORDER = {
  dueAt: DUE_AT,
  looksLikeDate: DUE_AT.toJSON(),
  cents: 2n ** 70n,
  lines: new Map([[DUE_AT, new Set([1n, /a/giu])]]),
  numbers: [-0, Number.NaN, -Infinity, undefined, null, Float32Array.of(-0, 0.5)],
  scan: Buffer.from("pdf"),
};

/** The data with which the next job starts. */
async function handled(mail: Queue): Promise<unknown> {
  const { promise, resolve } = Promise.withResolvers();
  await using _ = mail.work(({ data }) => resolve(data));
  return await promise;
}

async function storedTextOf(db: Database, id: string): Promise<string | undefined> {
  return await (await db.dataset("queues/mail", { encoding: "text" })).get(`q/data/${id}`);
}

describe("data", () => {
  test.for<[string, (mail: Queue, db: Database) => Promise<unknown>]>([
    ["add", (mail) => mail.add(ORDER)],
    ["a transaction", (mail, db) => db.transaction((transaction) => transaction.in(mail).add(ORDER))],
    [
      "replace",
      (mail) => Promise.all([mail.add(0, { id: "a" }), mail.add(ORDER, { id: "a", replace: true })]),
    ],
    [
      "runAgain",
      (mail) => Promise.all([mail.add(0, { id: "a" }), mail.add(ORDER, { id: "a", runAgain: true })]),
    ],
    ["updateData", (mail) => Promise.all([mail.add(1n, { id: "a" }), mail.updateData("a", ORDER)])],
    ["a schedule", (mail) => mail.schedule("often", { everyMs: 100, data: ORDER })],
  ])("a date in a job from %s does not arrive as text", async ([, add]) => {
    const { db, mail } = await queueIn();

    await add(mail, db);

    expect(await handled(mail)).toStrictEqual(ORDER);
  });

  test("a job gets what an item gets", async () => {
    const { db, mail } = await queueIn();
    const values = [
      DUE_AT,
      [undefined],
      -0,
      "text that ends with white space \r\t ",
      { gone: undefined, link: new URL("https://example.org/"), price: { toJSON: () => 5n } },
      { ...JSON.parse('{"__proto__":1,"b":2,"7":3}'), ["__proto__"]: DUE_AT, 3: DUE_AT, "\ud800/~": 1n },
      // A step does not carry data of this length, so the worker reads it.
      Array.from({ length: 3000 }, (_, index) => (index % 7 === 0 ? index : new Date(index))),
    ];
    const got: unknown[] = [];

    await Promise.all(values.flatMap((value, index) => [db.put(`${index}`, value), mail.add(value)]));
    mail.work(({ data }) => void got.push(data));
    await drained(mail);

    expect(got).toStrictEqual(await db.getMany(values.map((_, index) => `${index}`)));
  });

  test("an instant of Temporal stays one", async () => {
    const { mail } = await queueIn();
    const instant = new Temporal.Instant(1n);

    await mail.add(instant);

    expect(shown(await handled(mail))).toBe(shown(instant));
  });

  test("get, the lists and the next attempt have the data that a handler has stored", async () => {
    const { mail } = await queueIn(":memory:", KEPT);
    await mail.add(DUE_AT, { id: "a" });
    await mail.schedule("yearly", { cron: "@yearly", data: ORDER });
    const heard: unknown[] = [];

    const worker = mail.work(async (job) => {
      await job.updateData(ORDER);
      throw new Error("refused");
    });
    worker.on("failed", ({ data }) => heard.push(data));
    await drained(mail);
    await worker.close();

    const [listed, failed, schedules] = [
      await mail.list("failed"),
      await mail.failed(),
      await mail.schedules(),
    ];
    const found = [await mail.get("a"), ...listed.jobs, ...failed, ...schedules].map((each) => each?.data);
    await mail.retry("a");
    expect([...heard, ...found, await handled(mail)]).toStrictEqual(Array.from({ length: 6 }, () => ORDER));
  });

  test("text that replaces a date stays text", async () => {
    const { mail } = await queueIn();
    await mail.add({ dueAt: DUE_AT }, { id: "a" });

    await mail.updateData("a", { dueAt: DUE_AT.toJSON() });

    expect(await handled(mail)).toStrictEqual({ dueAt: DUE_AT.toJSON() });
  });

  test.for<[unknown, string]>([
    [{ lines: [{ total: () => 1 }] }, "data.lines[0].total is a function"],
    [{ dueAt: new Date(Number.NaN) }, "data.dueAt is an invalid Date"],
    [{ cause: new Error("lost") }, "data.cause is of the type"],
    [{ toJSON: () => undefined }, "data must"],
  ])("what an item cannot hold is refused with its path (%#)", async ([data, message]) => {
    const { mail } = await queueIn();

    await expect(mail.add(data)).rejects.toThrow(message);
    await expect(mail.updateData("a", data)).rejects.toThrow(message);
    await expect(mail.schedule("yearly", { cron: "@yearly", data })).rejects.toThrow(message);

    expect([await mail.counts(), await mail.schedules()]).toEqual([NO_JOBS, []]);
  });

  test("the stored text is the JSON that release 0.7 stores, and only types add white space", async () => {
    const { db, mail } = await queueIn();
    await mail.add({ to: "ada", link: new URL("https://example.org/") }, { id: "plain" });
    await mail.add({ dueAt: DUE_AT }, { id: "typed" });

    expect(await storedTextOf(db, "plain")).toBe('{"to":"ada","link":"https://example.org/"}');
    expect(await storedTextOf(db, "typed")).toMatch(/^\{"dueAt":"2020-01-01T00:00:00.000Z"\}[ \t\n\r]+$/);
  });
});

describe("results and progress", () => {
  test("waits, events and get have their types", async () => {
    const { mail } = await queueIn(":memory:", KEPT);
    await mail.add(0, { id: "a" });
    const streams = [mail.events(), mail.events({ id: "a" })];
    await Promise.all(streams.map(({ ready }) => ready));
    const early = mail.waitUntilFinished("a");

    mail.work(({ updateProgress }) => updateProgress(ORDER).then(() => ORDER));

    const got = [await early, await mail.waitUntilFinished("a")];
    for (const stream of streams)
      for await (const event of stream) {
        if (event.type === "progress") got.push(event.progress);
        if (event.type !== "completed") continue;
        got.push(event.result);
        break;
      }
    const job = await mail.get("a");
    expect([...got, job?.progress, job?.result]).toStrictEqual(Array.from({ length: 8 }, () => ORDER));
  });

  test("types do not count towards the limit of progress", async () => {
    const { mail } = await queueIn(":memory:", KEPT);
    const dates = Array.from({ length: Math.floor(8191 / 27) }, () => DUE_AT);
    await mail.add(0, { id: "a" });

    mail.work(async ({ updateProgress }) => {
      await updateProgress(dates);
      expect(() => updateProgress([...dates, DUE_AT])).toThrow("at most 8192 bytes");
    });
    await mail.waitUntilFinished("a");

    expect((await mail.get("a"))?.progress).toStrictEqual(dates);
  });
});

describe('the encoding "json"', () => {
  test("a date is its text, also one that another handle has stored", async () => {
    const { db, mail } = await queueIn(":memory:", KEPT);
    const json = await db.queue("mail", { ...KEPT, encoding: "json" });
    await Promise.all([mail.add(DUE_AT, { id: "typed" }), json.add(DUE_AT, { id: "text" })]);

    json.work(({ data }) => [typeof data, DUE_AT, undefined]);

    for (const id of ["typed", "text"])
      expect(await mail.waitUntilFinished(id)).toStrictEqual(["string", DUE_AT.toJSON(), null]);
    expect((await mail.get("text"))?.data).toBe(DUE_AT.toJSON());
  });

  test("a map is refused, and no handler gets its pairs in its place", async () => {
    const { db, mail } = await queueIn(":memory:", KEPT);
    const json = await db.queue("mail", { encoding: "json" });
    await mail.add({ lines: new Map([[1, 2]]) }, { id: "a" });

    json.work(() => {}).on("failed", () => {});

    await expect(json.add({ lines: new Map() })).rejects.toThrow("data.lines is a Map");
    await expect(mail.waitUntilFinished("a")).rejects.toThrow(/Map at \/lines.*encoding/);
    await expect(json.get("a")).rejects.toThrow(TypeError);
    // @ts-expect-error -- a queue has no such encoding
    await expect(db.queue("mail", { encoding: "text" })).rejects.toThrow(/^encoding must be/);
  });
});

describe("commands", { tags: "long" }, () => {
  test("an export of the queue's dataset and its import keep the types", async () => {
    const [source, target, file] = [await newFolder(), await newFolder(), place.path("mail.jsonl")];
    await (await queueIn(source)).mail.add(ORDER);
    const { mail } = await queueIn(target);

    await place.succeed(["export", source, file, "--dataset", "queues/mail"]);
    await place.succeed(["import", target, file, "--dataset", "queues/mail"]);

    expect(await handled(mail)).toStrictEqual(ORDER);
  });

  test("they show a value as JSON, with its types beside it", async () => {
    const folder = await newFolder();
    const { mail } = await queueIn(folder, KEPT);
    await mail.add({ dueAt: DUE_AT, cents: 255n }, { id: "a" });
    await mail.schedule("yearly", { cron: "@yearly", data: new Set([1]) });
    mail.work(() => new Map([["a", 1]]));
    await drained(mail);
    const queue = (verb: string, ...words: string[]): Promise<string> =>
      place.succeed(["queue", verb, folder, "mail", ...words]);

    const job = {
      data: { dueAt: DUE_AT.toJSON(), cents: "255" },
      result: [["a", 1]],
      types: { "/data/dueAt": "Date", "/data/cents": "bigint", "/result": "Map" },
    };
    expect(JSON.parse(await queue("show", "a", "--json"))).toMatchObject(job);
    expect(JSON.parse(await queue("list", "--json")).jobs).toMatchObject([job]);
    expect(JSON.parse(await queue("schedules", "--json")).schedules).toMatchObject([
      { data: [1], types: { "/data": "Set" } },
    ]);
    expect(await queue("show", "a")).toMatch(
      /result +\[\["a",1\]\]\n +types: Map\ndata +\{.*"255"\}\n +types: Date at \/dueAt, bigint at \/cents\n$/,
    );
    expect(await queue("list")).toMatch(/"255"\} +\[\["a",1\]\]\n/);
  });
});
