/* Values that JSON would turn into `{}`. */
import { runInNewContext } from "node:vm";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { newFolder } from "@holdfast/workplace";
import type { SessionData } from "express-session";
import { describe, expect, test } from "vitest";
import { createKeyv, SessionStore, KeyvHoldfast } from "./adapters.ts";
import { openHere } from "./stage.ts";

const ADA = { born: 1815 };

describe.each<[string, unknown]>([
  ["a promise", Promise.resolve({ born: 1912 })],
  ["a promise of another realm", runInNewContext("Promise.resolve(1)")],
  // oxlint-disable-next-line unicorn/no-thenable -- The query builders of database libraries have this form.
  ["a query that was not awaited", { table: "users", then: (): void => {} }],
])("%s does not replace a record", (_, slip) => {
  const refusal = (name: string): Error => new TypeError(`${name} must not be a promise: await it first`);

  test("in any write of a database, with any encoding", async () => {
    const db = await openHere(":memory:");
    const encoding = {
      encode: (value: unknown) => JSON.stringify(value),
      decode: (bytes: Uint8Array): unknown => JSON.parse(Buffer.from(bytes).toString()),
    };
    const others = [await db.dataset("own", { encoding }), await db.dataset("small", { limitBytes: 4096 })];

    for (const items of [db, ...others]) {
      await items.put("ada", ADA);
      const writes = [
        () => items.put("ada", slip),
        () => items.batch([{ key: "ada", value: slip }]),
        () => items.compareAndSet("ada", ADA, slip),
        () => items.compareAndSet("ada", slip, 1),
        () => items.transaction(async (transaction) => transaction.put("ada", slip)),
        () => db.transaction(async (transaction) => transaction.in(items).put("ada", slip)),
      ];
      for (const write of writes) await expect(write()).rejects.toEqual(refusal("value"));
      expect(await items.get("ada")).toEqual(ADA);
    }
  });

  test("in a dataset of openVolume", async () => {
    const folder = await newFolder();
    await (await openHere(folder)).put("ada", ADA);
    await using volume = await openPatientVolume(`${folder}/volume.hf`);
    const items = (await volume.dataset()).as("json");

    await expect(items.put("ada", slip)).rejects.toEqual(refusal("value"));

    expect(await items.get("ada")).toEqual(ADA);
  });

  test("in a session or a cache, and is no job", async () => {
    const db = await openHere(":memory:");
    const [mail, sessions, cache] = [await db.queue("mail"), new SessionStore(db), createKeyv(db)];
    await sessions.set("ada", ADA as unknown as SessionData);
    await cache.set("ada", ADA);

    await expect(mail.add(slip)).rejects.toEqual(refusal("data"));
    await expect(db.transaction((one) => one.in(mail).add(slip))).rejects.toEqual(refusal("data"));
    await expect(sessions.set("ada", slip as SessionData)).rejects.toEqual(refusal("session"));
    await expect(cache.set("ada", slip)).rejects.toEqual(refusal("value"));
    await expect(new KeyvHoldfast(db).set("ada", slip)).rejects.toEqual(refusal("value"));

    expect([await sessions.get("ada"), await cache.get("ada")]).toEqual([ADA, ADA]);
    expect(await mail.counts()).toMatchObject({ waiting: 0 });
  });
});

test("JSON refuses a Set, a Map or a promise inside a value, and names the field", async () => {
  const folder = await newFolder();
  const db = await openHere(folder, { encoding: "json" });
  const mail = await db.queue("mail", { encoding: "json" });
  await using volume = await openPatientVolume(`${folder}/volume.hf`);
  const view = (await volume.dataset()).as("json");
  const own = Object.assign(new Map(), { toJSON: () => ({}) });
  await db.put("sound", { empty: {}, text: "{}", own });

  const outcomes = await Promise.allSettled([
    db.put("a", { users: [{ tags: new Set([1]) }] }),
    mail.add({ body: Promise.resolve("text") }),
    db.put("b", { "by\n\u001b[2J\u202eid": new Map([[1, 2]]) }),
    view.put("c", new Map([[1, 2]])),
  ]);

  expect(outcomes.map((outcome) => outcome.status === "rejected" && outcome.reason.message)).toEqual([
    "value.users[0].tags is a Set, which JSON stores as {}: convert it to an array",
    "data.body is a Promise, which JSON stores as {}: await it first",
    String.raw`value["by\n\u001b[2J\u{202e}id"] is a Map, which JSON stores as {}: convert it with Object.fromEntries`,
    "value is a Map, which JSON stores as {}: convert it with Object.fromEntries",
  ]);
  expect([await db.count(), (await mail.counts()).waiting]).toEqual([1, 0]);
});

test("a getter that leads in a circle ends the search", async () => {
  const db = await openHere(":memory:", { encoding: "json" });
  let readsCount = 0;
  const circle = {
    get next(): object {
      return readsCount++ === 0 ? {} : circle;
    },
  };

  await expect(db.put("circle", circle)).rejects.toThrow("value.next is a cycle");
});

test("a job does not fail because its handler returns Promise.all of calls without results", async () => {
  const mail = await (await openHere(":memory:")).queue("mail", { keepCompleted: { count: 1 } });
  await mail.add(1, { id: "job" });

  mail.work(() => Promise.all([Promise.resolve(), Promise.resolve()]));

  await expect
    .poll(() => mail.get("job"), { timeout: 60_000 })
    .toMatchObject({ result: [undefined, undefined] });
});
