/* Each thing that lasts ends in a hand-over, and goes on after a failed deploy. */
import { dirname, join } from "node:path";
import { SILENT_LOGGER } from "@holdfast/environment";
import { newFolder, Program } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { openHere } from "../stage.ts";

/** Starts all of them, and prints their states at each line on its input. */
const OLD_CONTAINER = `
  process.removeAllListeners("warning");
  const [{ once }, { setTimeout }, { createInterface }] = await Promise.all(
    ["events", "timers/promises", "readline"].map((name) => import("node:" + name)));
  const db = await open(folder, OPTIONS), states = {};
  const note = (name, work) => {
    states[name] = "running";
    return work.then((value) => (states[name] = value ?? "done"), (error) => (states[name] = error.code));
  };
  const hasEnded = async () => (await db.get("order").then(() => undefined, () => true)) ?? false;
  const ending = once(db, "superseded").then(async () => { while (!(await hasEnded())) await setTimeout(50); });
  const [mail, idle] = [await db.queue("mail", { keepCompleted: { count: 9 }, attempts: 3 }), await db.queue("idle", { keepCompleted: { count: 9 } })];
  const records = Array.from({ length: 2000 }, (_, n) => ({ key: "k" + n, value: { n, text: "x".repeat(1000) } }));
  await (await db.dataset("rows")).batch(records);
  for (const name of ["migrated", "indexed"]) await (await db.collection(name)).batch(records.slice(0, 300));
  const [rows, { id }] = [await db.dataset("rows"), await idle.add({})];
  const start = {
    async lock() {
      const lock = await db.lock("invoice");
      await once(lock.signal, "abort");
      await db.put("last/lock", lock.isHeld);
      await lock.release();
      return lock.signal.reason.code;
    },
    async scan() {
      const scan = rows.scan();
      await scan.next();
      await ending;
      await Array.fromAsync(scan);
    },
    watch: async () => void (await db.watch({ prefix: "never" }).next()),
    "wait for a job": () => idle.waitUntilFinished(id),
    migration: async () => void (await db.collection("migrated", {
      migrations: [{ name: "twice", change: async (record) => (await ending, { n: 2 * record.n }) }] })),
    async "build of an index"() {
      const indexed = await db.collection("indexed", { anyShape: true });
      for (;;) {
        await db.collection("indexed", { anyShape: true, indexes: { n: { fields: ["n"] } } });
        await indexed.dropIndex("n");
      }
    },
    async "round of the backup"() {
      for (states.orders = 0; ; await db.flushBackup().catch(() => {})) states.orders = await db.increment("order");
    },
  };
  for (const [name, begin] of Object.entries(start)) void note(name, begin());
  const handler = (name) => async ({ signal }) => {
    states[name] = "running";
    await once(signal, "abort");
    if (signal.reason.code === "ERR_HOLDFAST_SUPERSEDED") await db.put("last/" + name, true);
    states[name] = signal.reason.code;
  };
  const leading = db.leader("poller", handler("leader"));
  const worker = mail.work(handler("running job"));
  await mail.add({});
  while (states.leader === undefined || states["running job"] === undefined || !(states.orders > 0)) await setTimeout(20);
  console.log("running");
  for await (const line of createInterface({ input: process.stdin })) {
    if (line === "again")
      await Promise.all([
        note("lock", db.lock("invoice").then((lock) => lock.release())),
        note("scan", Array.fromAsync(rows.scan()).then(() => {})),
        note("watch", ((watcher) => watcher.ready.then(() => db.put("never", 1)).then(() => watcher.next()).then(() => watcher.close()))(db.watch({ prefix: "never" }))),
        note("wait for a job", (idle.work(() => {}), idle.waitUntilFinished(id))),
        note("migration", start.migration()),
        note("build of an index", db.collection("indexed", { indexes: { n: { fields: ["n"] } } }).then(() => {})),
      ]).then(() => note("round of the backup", db.flushBackup()));
    if (line !== "stop") console.log(JSON.stringify(states));
    else {
      await worker.close({ signal: AbortSignal.timeout(100) });
      await Promise.all([db.close(), leading]);
      break;
    }
  }
  process.stdin.destroy();`;

const CALLS = [
  "lock",
  "scan",
  "watch",
  "wait for a job",
  "migration",
  "build of an index",
  "round of the backup",
];
const HANDLERS = ["leader", "running job"];

function each(names: readonly string[], state: string): Record<string, string> {
  return Object.fromEntries(names.map((name) => [name, state]));
}

/** A container in which all of them have ended, because another one has started. */
async function handedOver(where: string) {
  const folder = await newFolder();
  const backup = { address: join(dirname(folder), "copies"), handOver: true };
  const quiet = { backup, volume: { log: SILENT_LOGGER } };
  const isSender = where === "the sender's process";
  if (!isSender) await openHere(folder, quiet);
  const old = new Program(
    folder,
    OLD_CONTAINER.replace("OPTIONS", JSON.stringify(isSender ? { backup } : {})),
  );
  const ask = async (line = "states") => {
    old.child.stdin?.write(`${line}\n`);
    return JSON.parse((await old.line()) ?? "null");
  };
  expect(await old.line()).toBe("running");
  expect(await ask()).toMatchObject(each([...CALLS, ...HANDLERS], "running"));

  const fresh = await openHere(await newFolder(), quiet);

  // These must have ended before the successor has started.
  expect(await ask()).toMatchObject(each(["lock", ...HANDLERS], "ERR_HOLDFAST_SUPERSEDED"));
  await expect.poll(() => ask()).toMatchObject(each(CALLS, "ERR_HOLDFAST_SUPERSEDED"));
  const stop = () => (old.child.stdin?.write("stop\n"), old.exit());
  return { fresh, ask, stop };
}

const PLACES = ["the sender's process", "another process"];

test.each(PLACES)(
  "after a hand-over, nothing lasts in %s, and the new container takes all of it up",
  async (where) => {
    const { fresh, ask, stop } = await handedOver(where);

    expect(await fresh.getMany(["last/lock", "last/leader", "last/running job", "order"])).toEqual([
      false,
      true,
      true,
      (await ask()).orders,
    ]);
    expect(await (await fresh.queue("mail")).counts()).toMatchObject({ waiting: 1, active: 0 });
    expect([await fresh.tryLock("invoice"), await fresh.tryLock("poller")]).toMatchObject([
      { isHeld: true },
      { isHeld: true },
    ]);
    const { migrated, indexed } = await fresh.collections({
      migrated: { migrations: [{ name: "twice", change: ({ n }: { n: number }) => ({ n: 2 * n }) }] },
      indexed: { indexes: { n: { fields: ["n"] } } },
    });
    expect([await migrated.get("k7"), await indexed.by("n").count()]).toEqual([{ n: 14 }, 300]);
    expect(await stop()).toBe(0);
  },
);

test.each(PLACES)(
  "after a failed deploy, workers and leaders begin again in %s, and each call works",
  async (where) => {
    const { fresh, ask, stop } = await handedOver(where);

    await fresh.close();

    await expect.poll(() => ask()).toMatchObject(each(HANDLERS, "running"));
    expect(await ask("again")).toMatchObject(each(CALLS, "done"));
    expect(await stop()).toBe(0);
  },
);
