/* What becomes of jobs, their listeners and their followers when a database closes. */
import { setTimeout as sleep } from "node:timers/promises";
import { newFolder } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { openHere, openPatiently } from "../stage.ts";
import { queueIn, until } from "./stage.ts";

const KEPT = { keepCompleted: { count: 10 }, backoffMs: 0 };

const UNTRIED = { state: "waiting", attempts: 0 };

/** A handle that the test closes, with the job "a", and another one that stays open. */
async function stage() {
  const folder = await newFolder();
  const other = await queueIn(folder, KEPT);
  const db = await openPatiently(folder);
  const mail = await db.queue("mail", KEPT);
  await mail.add(0, { id: "a" });
  return { db, mail, other, begun: Promise.withResolvers<void>(), gate: Promise.withResolvers<void>() };
}

test("a handler gets the result of a job that another worker ends during the close", async () => {
  const { db, mail, other, begun } = await stage();
  const parts = await db.queue("parts", KEPT);
  const { id } = await parts.add(0);
  await parts.events({ id }).ready;
  mail.work(() => (begun.resolve(), parts.waitUntilFinished(id)));
  await begun.promise;

  const closed = db.close();
  (await other.db.queue("parts")).work(() => "part");
  await closed;

  expect(await other.mail.get("a")).toMatchObject({ state: "completed", result: "part" });
});

test("a handler that waits for a job without a worker loses no attempt, and the wait for a running job goes on", async () => {
  const { db, mail, other, begun, gate } = await stage();
  await Promise.all(["slow", "never"].map((id) => mail.add(0, { id })));
  const slow = mail.waitUntilFinished("slow");
  mail.work(
    async ({ id }) => {
      if (id === "slow") return await (begun.resolve(), gate.promise.then(() => "sent"));
      await Promise.allSettled([mail.waitUntilFinished("never")]);
      gate.resolve();
      throw new Error("a part is missing");
    },
    { concurrency: 2 },
  );
  await begun.promise;

  await db.close();

  expect([await other.mail.get("a"), await slow]).toMatchObject([UNTRIED, "sent"]);
});

test("a handler whose other database has closed first loses no attempt", async () => {
  const { db, mail, other, begun, gate } = await stage();
  const second = await openHere(":memory:");
  mail.work(() => (begun.resolve(), gate.promise.then(() => second.put("sent", true))));
  await begun.promise;

  await Promise.all([db.close(), second.close().then(() => gate.resolve())]);

  expect(await other.mail.get("a")).toMatchObject(UNTRIED);
});

test.for(["first", "second"])("the signal of the %s close leaves no job active", async (which) => {
  const { db, mail, other, begun, gate } = await stage();
  mail.work(() => (begun.resolve(), gate.promise));
  await begun.promise;

  await Promise.allSettled([
    which === "second" ? db.close() : Promise.resolve(),
    db.close({ signal: AbortSignal.abort() }),
  ]);

  expect(await other.mail.get("a")).toMatchObject(UNTRIED);
});

test("listeners and followers get the last outcome, and can still write", async () => {
  const { db, mail, other, begun, gate } = await stage();
  const note = async (key: string): Promise<void> => await db.put(key, (await mail.get("a"))?.state);
  const loops = [mail.events(), mail.events({ id: "a" })].map(async (events, index) => {
    for await (const { type } of events) if (type === "completed") await note(`loop ${index}`);
  });
  const result = mail.waitUntilFinished("a");
  mail
    .work(() => (begun.resolve(), gate.promise.then(() => "sent")))
    .on("completed", () => until(async () => (await db.count()) === 2).then(() => note("listener")));
  await begun.promise;

  const closed = db.close();
  gate.resolve();
  await Promise.all([closed, ...loops]);

  expect([await result, await other.db.count()]).toEqual(["sent", 3]);
});

test("a listener can close its worker and its database", async () => {
  const { db, mail, other, gate } = await stage();

  const worker = mail
    .work(() => {})
    .once("completed", async () => {
      await worker.close();
      await db.close();
      gate.resolve();
    });
  await gate.promise;

  expect(await other.mail.get("a")).toMatchObject({ state: "completed" });
});

test("a loop over the events that is busy when close is called still gets the outcomes", async () => {
  const { db, mail, other, begun, gate } = await stage();
  const [events, seen] = [mail.events(), [] as string[]];
  const loop = (async () => {
    for await (const { type } of events) {
      begun.resolve();
      await gate.promise;
      seen.push(type);
    }
  })();
  await mail.add(0, { id: "b" });
  mail.work(() => 1);
  await begun.promise;
  await until(async () => (await other.mail.counts()).done === 2);

  const closing = db.close();
  await Promise.race([closing, sleep(500)]);
  gate.resolve();
  await Promise.all([closing, loop]);

  expect(seen.filter((type) => type === "completed")).toHaveLength(2);
});
