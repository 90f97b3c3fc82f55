/* A development server runs a module again: it opens the folder anew, and starts what it had started before. */
import { withTimes } from "@holdfast/volume-node/test/patient-volume";
import { HOLDFAST, newFolder } from "@holdfast/workplace";
import { expect, onTestFinished, test } from "vitest";
import type { DatabaseLock } from "../src/index.ts";
import { drained, until } from "./queue/stage.ts";
import { evictable, openHere, openPatiently } from "./stage.ts";

const replaces = "app";

const registeredCount = (): number =>
  (Reflect.get(globalThis, Symbol.for("holdfast.replaceable")) as Map<string, unknown> | undefined)?.size ??
  0;

test.for(["the same", "another"])(
  "old handlers take no jobs after a reload with %s copy of the package",
  async (copy) => {
    const folder = await newFolder();
    const openAgain =
      copy === "another" ? ((await import(HOLDFAST)) as { open: typeof openPatiently }).open : openPatiently;
    const ran: string[] = [];
    const old = await (await openHere(folder)).queue("mail");
    old.work(() => ran.push("old"), { replaces, concurrency: 4 });
    await old.add(0);
    await drained(old);

    const db = await openAgain(folder, { volume: withTimes() });
    onTestFinished(() => db.close());
    const mail = await db.queue("mail");
    mail.work(() => ran.push("new"), { replaces });
    // The old handle stays usable: requests that are under way still have it.
    for (let count = 0; count < 8; count += 1) await old.add(count);
    await drained(mail);

    expect(ran).toEqual(["old", ...Array.from({ length: 8 }, () => "new")]);
  },
);

test("a worker that is replaced finishes its running job", async () => {
  const mail = await (await openHere(":memory:")).queue("mail");
  const [begun, mayEnd] = [Promise.withResolvers<AbortSignal>(), Promise.withResolvers<void>()];
  mail.work(({ signal }) => (begun.resolve(signal), mayEnd.promise), { replaces });
  await mail.add("first");
  const signal = await begun.promise;

  const next = Promise.withResolvers<unknown>();
  mail.work(({ data }) => next.resolve(data), { replaces });
  await mail.add("second");

  expect([await next.promise, signal.aborted]).toEqual(["second", false]);
  mayEnd.resolve();
  expect(await drained(mail)).toMatchObject({ done: 2, failed: 0 });
});

test("other names, queues and databases replace nothing, nor does a call that is refused", async () => {
  const [db, other] = [await openHere(":memory:"), await openHere(":memory:")];
  const [mail, ran] = [await db.queue("mail"), Promise.withResolvers<void>()];
  mail.work(() => ran.resolve(), { replaces });
  const watcher = db.watch({ replaces });
  await watcher.ready;

  await mail.work(() => {}, { replaces: "other" }).close();
  await mail.work(() => {}).close();
  (await db.queue("sms")).work(() => {}, { replaces });
  (await other.queue("mail")).work(() => {}, { replaces });
  await (await db.dataset("users")).watch({ replaces }).ready;
  expect(() => mail.work(() => {}, { replaces, concurrency: 0 })).toThrow(RangeError);
  await expect(db.watch({ replaces, from: "nowhere" }).ready).rejects.toThrow(RangeError);

  await Promise.all([mail.add(0), db.put("ada", 1815)]);
  await ran.promise;
  expect((await watcher.next()).value).toMatchObject({ key: "ada" });
});

test("the loop of a replaced watch ends without an error", async () => {
  const db = await openHere(":memory:");
  const unready = db.watch({ replaces }).next();
  const old = db.watch({ replaces });
  await old.ready;
  const waiting = old.next();

  const watcher = db.watch({ replaces, prefix: "a" });
  await watcher.ready;
  await db.put("ada", 1815);

  expect(await Promise.all([unready, waiting])).toMatchObject([{ done: true }, { done: true }]);
  expect((await watcher.next()).value).toMatchObject({ key: "ada" });
});

test.for([{}, { id: "a" }])("reloads do not multiply streams of events (%j)", async (options) => {
  const db = await openHere(":memory:");
  const mail = await db.queue("mail");
  await mail.add(0, { id: "a" });
  const old = mail.events({ ...options, replaces }).next();

  const events = (await db.queue("mail")).events({ ...options, replaces });
  mail.work(() => {}, { replaces });

  expect([await old, await events.next()]).toMatchObject([{ done: true }, { value: { type: "active" } }]);
});

test("reloads do not multiply the listeners of a database", async () => {
  const { db, folder, evict } = await evictable();
  const heard: string[] = [];
  for (const load of ["old", "new"])
    (await openHere(folder))
      .on("lost", () => heard.push(`${load} lost`), { replaces })
      .once("rejoined", () => heard.push(`${load} rejoined`), { replaces });

  await evict();
  await db.put("ada", 1815);
  await until(() => heard.includes("new rejoined"));

  expect(heard).toEqual(["new lost", "new rejoined"]);
});

test("the new code leads once the old leader has ended, and no earlier candidate does", async () => {
  const db = await openHere(":memory:");
  const story: string[] = [];
  const lead =
    (name: string) =>
    async ({ signal }: DatabaseLock) => {
      story.push(`${name} begins`);
      await until(() => signal.aborted);
      story.push(`${name} ends`);
    };
  const first = db.leader("cron", lead("first"), { replaces });
  await until(() => story.length > 0);

  const second = db.leader("cron", lead("second"), { replaces });
  await db.leader("cron", () => void story.push("third begins"), { replaces });
  await Promise.all([first, second]);

  expect(story).toEqual(["first begins", "first ends", "third begins"]);
});

test("a reloaded module does not wait for the leadership that its old code holds", async () => {
  const db = await openHere(":memory:");
  const old = await db.leader("cron", { replaces });

  const lock = await db.leader("cron", { replaces });

  expect([old.isHeld, old.signal.aborted, lock.isHeld]).toEqual([false, true, true]);
});

test("the names of calls that have ended take no memory", async () => {
  const before = registeredCount();
  const db = await openHere(":memory:");
  const worker = (await db.queue("mail")).work(() => {}, { replaces });
  const [watcher, lock] = [db.watch({ replaces }), await db.leader("cron", { replaces })];
  await db.leader("once", () => {}, { replaces });
  await expect(db.leader("cron", { replaces: "late", timeoutMs: 0 })).rejects.toThrow(/cron/);
  const events = (await db.queue("mail")).events({ replaces });
  db.on("lost", registeredCount, { replaces });
  expect(registeredCount()).toBe(before + 5);

  db.off("lost", registeredCount);
  events.close();
  watcher.close();
  await Promise.all([worker.close(), lock.release()]);

  expect(registeredCount()).toBe(before);
});

test("replaces needs a name, and a plain lock is never replaced", async () => {
  const db = await openHere(":memory:");
  const mail = await db.queue("mail");

  expect(() => mail.work(() => {}, { replaces: "" })).toThrow("replaces is empty");
  // @ts-expect-error It is no switch.
  expect(() => db.watch({ replaces: true })).toThrow(TypeError);
  // @ts-expect-error Its holder may be in the middle of its work.
  await expect(db.lock("report", { replaces })).rejects.toThrow(TypeError);
});
