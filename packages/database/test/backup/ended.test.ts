/* A database that has lost its address answers nothing that its successor may have changed. */
import { once } from "node:events";
import { SILENT_LOGGER } from "@holdfast/environment";
import { newFolder, Program } from "@holdfast/workplace";
import { keepDefaultTimes } from "@holdfast/workplace/times";
import { expect, onTestFinished, test, vi } from "vitest";
import { type Database, openLastingDataset } from "../../src/index.ts";
import { all, openHere, openPatiently } from "../stage.ts";
import { send, SUPERSEDED } from "./later.ts";
import { answering } from "./stage.ts";

const HAND_OVER = { handOver: true };

/** Each prepares one kind of read. */
const READS: Readonly<Record<string, (db: Database) => Promise<() => Promise<unknown>>>> = {
  get: async (db) => () => db.get("session"),
  page: async (db) => () => db.page({ limit: 1 }),
  scan: async (db) => () => all(db.scan()),
  count: async (db) => () => db.count(),
  transaction: async (db) => () => db.transaction((tx) => tx.get("session")),
  datasets: async (db) => () => db.datasets(),
  watch: async (db) => () => db.watch().ready,
  lock: async (db) => () => db.tryLock("invoice"),
  snapshot: (db) => db.snapshot("before").then(() => () => db.at("before").get("session")),
  record: (db) => db.collection("users").then((users) => () => users.get("ada")),
  query: (db) => db.collection("users").then((users) => () => users.count({ where: { name: "Ada" } })),
  job: (db) => db.queue("mail").then((mail) => () => mail.counts()),
  object: (db) => db.objects("files").then((files) => () => files.stat("logo")),
  "backup file": async (db) => async () => await db.backup(`${await newFolder()}.backup`),
};

test("the old container does not read a session after its logout, through any door, until the deploy has failed", async () => {
  const { db, folder, reopen } = await answering();
  await db.put("session", "ada");
  const level = await openLastingDataset(folder, (volume) => volume.dataset());
  onTestFinished(() => level.close());
  const reads = new Map<string, () => Promise<unknown>>([["Level", () => level.read(async ({ id }) => id)]]);
  for (const [name, prepare] of Object.entries(READS)) reads.set(name, await prepare(db));
  const outcomes = () =>
    Array.fromAsync(reads, async ([name, read]) => [
      name,
      await read().then(
        () => "read",
        ({ code }) => code,
      ),
    ]);
  const eachIs = (outcome: string) => Array.from(reads.keys(), (name) => [name, outcome]);
  expect(await outcomes()).toEqual(eachIs("read"));

  const fresh = await reopen(await newFolder(), HAND_OVER);

  expect(await outcomes()).toEqual(eachIs(SUPERSEDED.code));
  expect([level.dataset, (await db.status()).isHealthy]).toEqual([undefined, false]);
  const rejoined = new Promise<void>((resolve) => db.once("rejoined", resolve));
  await fresh.close();
  await rejoined;
  await expect.poll(outcomes).toEqual(eachIs("read"));
});

test("a handle that only reads goes on beside one that has ended, also with its watch", async () => {
  const { db, folder, reopen } = await answering();
  await db.put("session", "ada");
  const reader = await openHere(folder, { readOnly: true, volume: { log: SILENT_LOGGER } });
  const watcher = reader.watch({ prefix: "order" });
  await watcher.ready;
  const next = watcher.next();

  const fresh = await reopen(await newFolder(), HAND_OVER);

  expect(await reader.get("session")).toBe("ada");
  await fresh.close();
  await expect.poll(() => send(db, "order")).toBeUndefined();
  expect(await next).toMatchObject({ value: { key: "order" } });
});

test("a job that ends in time does not run again, unless its handler may have stopped for its signal", async () => {
  const { db, reopen } = await answering();
  const mail = await db.queue("mail", { attempts: 3, keepCompleted: { count: 9 } });
  const [superseded, begun] = [
    new Promise<void>((resolve) => db.once("superseded", resolve)),
    vi.fn<() => void>(),
  ];
  mail.work(
    async (job) => {
      begun();
      await (job.id === "heedless" ? superseded : once(job.signal, "abort"));
      if (job.id === "throws") job.signal.throwIfAborted();
    },
    { concurrency: 3 },
  );
  for (const id of ["heedless", "returns", "throws"]) await mail.add({}, { id });
  await expect.poll(() => begun).toHaveBeenCalledTimes(3);

  const next = await (await reopen(await newFolder(), HAND_OVER)).queue("mail");

  expect(await Promise.all(["heedless", "returns", "throws"].map((id) => next.get(id)))).toMatchObject([
    { state: "completed" },
    { state: "waiting" },
    { state: "waiting" },
  ]);
});

test(
  "a handler and a lock that ignore their signals do not hold up a deploy, or the end of the old container",
  { tags: "long" },
  async () => {
    const { db, reopen } = await answering();
    const [mail, lock, begun] = [
      await db.queue("mail", { attempts: 3 }),
      await db.lock("invoice"),
      Promise.withResolvers<AbortSignal>(),
    ];
    const waiting = db.lock("invoice").catch((error: unknown) => error);
    const worker = mail.work(({ signal }) => (begun.resolve(signal), new Promise(() => {})));
    await mail.add({});
    const signal = await begun.promise;

    const fresh = await reopen(await newFolder(), HAND_OVER);

    expect([signal.reason, lock.signal.reason, await waiting]).toMatchObject([
      SUPERSEDED,
      SUPERSEDED,
      SUPERSEDED,
    ]);
    expect([lock.isHeld, await (await fresh.queue("mail")).counts()]).toMatchObject([false, { waiting: 1 }]);
    await expect(worker.close()).resolves.toBeUndefined();
  },
);

test("the ephemeral items of a handle end with it, also after a failed deploy", async () => {
  const { db, folder, reopen } = await answering();
  const other = await reopen(folder);
  await other.put("before", true, { ephemeral: true });
  await (await reopen(await newFolder(), HAND_OVER)).close();
  await expect.poll(() => other.put("after", true, { ephemeral: true })).toBeUndefined();

  await other.close();

  expect(await db.getMany(["before", "after"])).toEqual([undefined, undefined]);
});

test(
  "a worker that was paused during a hand-over does not read the session when it wakes",
  { tags: "long" },
  async () => {
    keepDefaultTimes();
    const { db, folder, reopen } = await answering();
    await db.put("session", "ada");
    const paused = new Program(
      folder,
      `const db = await open(folder);
    console.log(await db.get("session"));
    process.kill(process.pid, "SIGSTOP");
    console.log(await db.get("session").catch(({ code }) => code));
    await db.close();`,
    );
    expect(await paused.line()).toBe("ada");
    await (await reopen(await newFolder(), HAND_OVER)).delete("session");

    paused.child.kill("SIGCONT");

    expect([await paused.line(), await paused.exit()]).toEqual([SUPERSEDED.code, 0]);
  },
);

test("a handler that waits for the backup during a hand-over ends in time, and its job does not run again", async () => {
  const { db, reopen } = await answering();
  const mail = await db.queue("mail", { keepCompleted: { count: 9 } });
  const superseded = new Promise<void>((resolve) => db.once("superseded", resolve));
  const begun = Promise.withResolvers<void>();
  mail.work(async () => {
    begun.resolve();
    await superseded;
    await send(db, "sent");
  });
  const { id } = await mail.add({});
  await begun.promise;

  const fresh = await reopen(await newFolder(), HAND_OVER);

  expect(await (await fresh.queue("mail")).get(id)).toMatchObject({ state: "completed" });
  expect(await fresh.get("sent")).toBe(true);
});

test("a close during a hand-over sends its writes without waiting for the handlers of others", async () => {
  const { db, folder, reopen, warnings } = await answering();
  const other = await reopen(folder);
  const lock = await other.lock("invoice");
  const superseded = new Promise<void>((resolve) => db.once("superseded", resolve));
  const opening = reopen(await newFolder(), HAND_OVER);
  await superseded;

  await db.put("last", true);
  await db.close();

  await other.put("later", true);
  await lock.release();
  expect(await (await opening).getMany(["last", "later"])).toEqual([true, true]);
  expect(warnings).not.toContain("backup.rest-unsent");
});

test("a folder whose hand-over was cut short gives a script no old session", async () => {
  const { db: first, folder, address, seized } = await answering();
  await first.put("session", "ada");
  await first.close();
  const options = { backup: { address, ...HAND_OVER }, volume: { log: SILENT_LOGGER } };
  const [db, cut] = [await openPatiently(folder, options), new AbortController()];
  const { signal } = cut;
  await db.lock("invoice");
  db.once("superseded", () => cut.abort());
  const next = await newFolder();
  await Promise.allSettled([
    openHere(next, { ...options, signal }),
    once(signal, "abort").then(() => db.close({ signal })),
  ]);
  await (await seized()).delete("session");

  await expect(openHere(folder, { volume: options.volume })).rejects.toMatchObject(SUPERSEDED);
});

test("a database that has handed over does not name itself as its successor", async () => {
  const { db, folder, address } = await answering();
  const asking = new AbortController();
  db.once("superseded", () => asking.abort());
  const options = {
    backup: { address, ...HAND_OVER },
    signal: asking.signal,
    volume: { log: SILENT_LOGGER },
  };
  const next = await newFolder();
  await Promise.allSettled([openHere(next, options)]);
  await expect.poll(() => db.get("session").catch((error: unknown) => error)).toMatchObject(SUPERSEDED);

  await expect(db.flushBackup()).rejects.toThrow(
    expect.objectContaining({ message: expect.not.stringContaining(folder) }),
  );
});
