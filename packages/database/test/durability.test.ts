/* The option `durability` and `flush`, judged by the syncs that the device of a program reports. */
import { copyFile } from "node:fs/promises";
import { join } from "node:path";
import { statusPage } from "@holdfast/http";
import { makeVolume } from "@holdfast/volume-node";
import { keepDefaultTimes, newFolder, Program, useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";
import type { Database } from "../src/index.ts";
import { imported } from "./adapters.ts";
import { evictable, openHere, openPatiently } from "./stage.ts";

const place = useWorkplace();

const RELAXED = { durability: "relaxed" } as const;

/** `syncsIn` counts the syncs of repeated writes. After `keepsImage = true`, `image` is the file as the last sync has found it. */
const SYNC_SPY = `
  const fs = (await import("node:fs")).default;
  let [syncsCount, keepsImage, image] = [0, false, Buffer.alloc(0)];
  (await import("node:diagnostics_channel")).subscribe("holdfast:device:sync", () => {
    syncsCount += 1;
    if (keepsImage) image = fs.readFileSync(folder + "/volume.hf");
  });
  const syncsIn = async (count, write) => {
    await write(count);
    const before = syncsCount;
    for (let index = 0; index < count; index += 1) await write(index);
    return syncsCount - before;
  };
  const fewestSyncsIn = async (count, write) => {
    const syncs = await syncsIn(count, write);
    return syncs < count ? syncs : await syncsIn(count, write);
  };
  const [STRICT, RELAXED] = [{ durability: "strict" }, { durability: "relaxed" }];`;

const WRITES_COUNT = 40;

async function resultOf<T>(text: string): Promise<T> {
  const program = new Program(await newFolder(), text, { before: SYNC_SPY });
  const line = await program.line();
  if (line === undefined)
    throw new Error(`the program has ended with ${await program.exit()}, and printed nothing`);
  return JSON.parse(line);
}

/** The names of the writes that did not sync each time. Timers and upkeep sync now and then. */
async function relaxedAmong(
  setUp: string,
  writes: Readonly<Record<string, string>>,
  counter: "syncsIn" | "fewestSyncsIn" = "syncsIn",
): Promise<string[]> {
  const fields = Object.entries(writes).map(
    ([name, write]) => `${name}: await ${counter}(${WRITES_COUNT}, async (index) => { await ${write}; })`,
  );
  const counts = await resultOf<object>(`${setUp}; console.log(JSON.stringify({ ${fields.join()} }));`);
  return Object.entries(counts).flatMap(([name, count]) => (count < WRITES_COUNT ? name : []));
}

async function durabilitiesOf(db: Database): Promise<string[]> {
  const { processes } = await db.status();
  return processes.map((each) => `${each.durability} is ${each.effectiveDurability}`).toSorted();
}

test.for([undefined, "relaxed"])(
  "all writes follow the durability of their database: %s",
  { tags: "long" },
  async (durability) => {
    const setUp = `const db = await open(folder, ${JSON.stringify({ durability })});
    const [named, queue] = [await db.dataset("named"), await db.queue("jobs")];
    const limited = await db.dataset("limited", { limitBytes: 1024, whenFull: "drop-oldest" });
    const watched = await db.dataset("watched");
    await watched.watch().ready;
    const worked = await db.queue("worked");
    let onJob;
    worked.work(() => onJob());
    const cache = ${imported("holdfast/keyv")}.createKeyv(db)`;
    const writes = {
      put: `db.put("k" + index, index)`,
      expiring: `db.put("e", index, { expiresMs: 60_000 })`,
      ephemeral: `db.put("o", index, { ephemeral: true })`,
      setLifetime: `db.setLifetime("k" + index, {})`,
      compareAndSet: `db.compareAndSet("c" + index, undefined, 1)`,
      delete: `db.delete("k" + index)`,
      deleteRange: `db.deleteRange({ prefix: "c", limit: 1 })`,
      batch: `named.batch([{ key: "a", value: index }, { key: "b" }])`,
      increment: `named.increment("n")`,
      transaction: `db.transaction((tx) => { tx.put("t", index); return tx.in(queue).add(index); })`,
      limited: `limited.put("k" + index, "x".repeat(600))`,
      watched: `watched.put("k", index)`,
      job: `Promise.all([new Promise((resolve) => (onJob = resolve)), worked.add(index)])`,
      adapter: `cache.set("k", index)`,
    };

    expect(await relaxedAmong(setUp, writes)).toEqual(durability === undefined ? [] : Object.keys(writes));
  },
);

test("strict writes are synced while the thread pool is full", async () => {
  const setUp = `const db = await open(folder);
    await db.put("k", 0);
    const { pbkdf2 } = await import("node:crypto");
    const fill = () => {
      for (let thread = 0; thread < 4; thread += 1) pbkdf2("a", "b", 500_000, 32, "sha256", () => {});
    }`;

  expect(await relaxedAmong(setUp, { put: `(index === 0 && fill(), db.put("k", index))` })).toEqual([]);
});

test("a commit is strict if any of its writes came through a strict handle", async () => {
  const setUp = `const db = await open(folder, RELAXED);
    const [strict, queue] = [await db.dataset("main", STRICT), await db.queue("jobs", STRICT)];
    const mixed = (write) => Promise.all([db, db, strict, db].map(write))`;

  const relaxed = await relaxedAmong(setUp, {
    alone: `db.put("k", index)`,
    puts: `mixed((items) => items.put("k", index))`,
    neighbours: `mixed((items, place) => items.put("k" + place, index))`,
    increments: `mixed((items) => items.increment("n"))`,
    updates: `mixed((items) => items.increment("n", 1, { withLifetime: true }))`,
    transaction: `db.transaction((tx) => { tx.in(strict).put("t", 1); tx.put("t", index); })`,
    job: `db.transaction((tx) => { tx.put("t", index); return tx.in(queue).add(index); })`,
    // More than the server reserves in advance.
    ids: `db.allocateIds(5000)`,
  });

  expect(relaxed).toEqual(["alone"]);
});

test.for(["folder", "await open(folder)"])(
  "each adapter takes the option, with the source %s",
  { tags: "long" },
  async (source) => {
    const setUp = `const source = ${source};
    const cache = ${imported("holdfast/keyv")}.createKeyv(source, RELAXED);
    const express = new (${imported("holdfast/express-session")}.HoldfastStore)(source, RELAXED);
    const fastify = new (${imported("holdfast/fastify-session")}.HoldfastStore)(source, RELAXED);
    const limiter = new (${imported("holdfast/express-rate-limit")}.HoldfastStore)(source, RELAXED);
    limiter.init({ windowMs: 60_000 });
    const driver = ${imported("holdfast/unstorage")}.holdfastDriver(source, RELAXED);
    const adapter = ${imported("holdfast/socket.io")}.createAdapter(source, RELAXED);
    const { Server } = ${imported("socket.io")};
    const [one, other] = [new Server({ adapter }), new Server({ adapter })];
    other.on("ask", (answer) => answer());
    for (const io of [one, other])
      while ((await io.sockets.adapter.serverCount()) < 2) await new Promise((resolve) => setTimeout(resolve, 10));
    const save = (store, index) => store.set("id", { cookie: {}, index })`;
    const writes = {
      keyv: `cache.set("k", index)`,
      express: `save(express, index)`,
      fastify: `save(fastify, index)`,
      limiter: `limiter.increment("client")`,
      unstorage: `driver.setItem("k", String(index), {})`,
      socketIo: `one.serverSideEmitWithAck("ask")`,
    };

    // On a busy machine, other syncs can fill one round. A strict write would fill the second too.
    expect(await relaxedAmong(setUp, writes, "fewestSyncsIn")).toEqual(Object.keys(writes));
  },
);

test("a relaxed Level database syncs only the writes that ask for it", async () => {
  const setUp = `await open(folder);
    const { HoldfastLevel } = ${imported("holdfast/level")};
    const [db, strict] = [new HoldfastLevel(folder, RELAXED), new HoldfastLevel(folder)];
    const [sub, sync] = [db.sublevel("sub"), { sync: true }]`;

  const relaxed = await relaxedAmong(setUp, {
    plain: `db.put("k" + index, "v")`,
    byDefault: `strict.put("k", "v", { sync: false })`,
    clear: `db.clear({ limit: 1, sync: true })`,
    put: `db.put("k", "v", sync)`,
    del: `db.del("k", sync)`,
    batch: `db.batch([{ type: "put", key: "k", value: "v" }], sync)`,
    chained: `db.batch().put("k", "v").write(sync)`,
    sublevel: `sub.put("k", "v", sync)`,
    shared: `Promise.all([{}, {}, sync, {}].map((options) => db.put("k", "v", options)))`,
  });

  expect(relaxed).toEqual(["plain"]);
});

test("a flush, a strict write and each close make earlier writes durable", async () => {
  const unsynced = await resultOf(`const db = await open(folder, RELAXED);
    const [named, strict, reader] = [await db.dataset("named"), await open(folder), await open(folder, { readOnly: true })];
    const store = new (${imported("holdfast/express-session")}.HoldfastStore)(db);
    await store.length();
    keepsImage = true;
    const unsynced = [];
    for (const [name, end] of Object.entries({
      flush: () => db.flush(),
      reader: () => reader.flush(),
      write: () => strict.put("other", 1),
      adapter: () => store.close(),
      closeOfOther: () => strict.close(),
      closeOfReader: () => reader.close(),
      lastClose: () => db.close(),
    })) {
      // Each of these waits for the one before.
      for (let turn = 0; turn < 20; turn += 1) named.setLifetime("k", {});
      const put = named.put("k", "before " + name);
      if (name !== "flush") await put;
      await end();
      if (!image.includes("before " + name)) unsynced.push(name);
    }
    console.log(JSON.stringify(unsynced));`);

  expect(unsynced).toEqual([]);
});

test.for([
  ["by itself", ""],
  ["by process.exit", "process.exit()"],
])("a process that ends %s makes its writes durable", async ([, ending]) => {
  const isSynced = await resultOf(`const db = await open(folder, RELAXED);
    await db.put("k", "the last words");
    keepsImage = true;
    process.on("exit", () => console.log(image.includes("the last words")));
    ${ending}`);

  expect(isSynced).toBe(true);
});

test("a flush that the disk refuses is reported, and the handle goes on", async () => {
  // The next member waits until the times of the failed one have expired.
  keepDefaultTimes();
  const before = `const fs = (await import("node:fs")).default;
    // Under the permission model no spare thread starts, whose syncs would miss this fault.
    process.permission = { has: () => true };
    let isFailing = false;
    const { fdatasync, fdatasyncSync } = fs;
    const failure = () => ((isFailing = false), Object.assign(new Error("i/o error"), { code: "EIO" }));
    fs.fdatasync = (descriptor, done) => (isFailing ? done(failure()) : fdatasync(descriptor, done));
    fs.fdatasyncSync = (descriptor) => { if (isFailing) throw failure(); fdatasyncSync(descriptor); };
    (await import("node:module")).syncBuiltinESMExports();`;
  const text = `process.removeAllListeners("warning");
    const db = await open(folder, { durability: "relaxed" });
    await db.put("k", 1);
    isFailing = true;
    console.log(await db.flush().catch((error) => error.code));
    console.log(await db.increment("k"));`;

  const program = new Program(await newFolder(), text, { before });

  expect([await program.line(), await program.line()]).toEqual(["ERR_HOLDFAST_JOURNAL_WRITE", "2"]);
});

test("no relaxed write is lost when all processes are killed", { tags: "long" }, async () => {
  const folder = await newFolder();
  const text = `const db = await open(folder, { durability: "relaxed" });
    for (;;) console.log(await db.increment("count/" + process.pid));`;
  const programs = [1, 2, 3].map(() => new Program(folder, text));
  for (const program of programs) for (let count = 0; count < 100; count += 1) await program.line();

  for (const { child } of programs) child.kill("SIGKILL");

  const db = await openHere<number>(folder);
  for (const program of programs) {
    let acknowledgedCount = 100;
    while ((await program.line()) !== undefined) acknowledgedCount += 1;
    expect(await db.get(`count/${program.child.pid}`)).toBeGreaterThanOrEqual(acknowledgedCount);
  }
});

test(
  "after a loss of relaxed writes, ids of jobs do not repeat, and only a position of a lost change expires",
  { tags: "long" },
  async () => {
    const folder = await newFolder();
    const text = `const db = await open(folder, RELAXED);
    const [queue, watcher] = [await db.queue("jobs"), db.watch()];
    await watcher.ready;
    const changes = watcher[Symbol.asyncIterator]();
    const write = async (key) => (await db.put(key, 1), (await changes.next()).value.position);
    const kept = await write("kept");
    keepsImage = true;
    await db.flush();
    fs.writeFileSync(folder + "/image", image);
    console.log(JSON.stringify({ kept, lost: await write("lost"), job: await queue.add(1) }));`;
    const program = new Program(folder, text, { before: SYNC_SPY });
    const { kept, lost, job } = JSON.parse((await program.line()) ?? "");
    program.child.kill("SIGKILL");
    await program.exit();

    await copyFile(join(folder, "image"), join(folder, "volume.hf"));

    const db = await openHere(folder, RELAXED);
    for (const key of ["next", "last"]) await db.put(key, 1);
    expect(await db.getMany(["kept", "lost"])).toEqual([1, undefined]);
    expect((await (await db.queue("jobs")).add(1)).id).not.toBe(job.id);
    await expect(db.watch({ from: lost }).ready).rejects.toMatchObject({
      code: "ERR_HOLDFAST_WATCH_EXPIRED",
    });
    expect((await db.watch({ from: kept })[Symbol.asyncIterator]().next()).value).toMatchObject({
      key: "next",
    });
  },
);

test(
  "the status shows the choice of each process, also after an eviction and under the next server",
  { tags: "long" },
  async () => {
    const { db, folder, server, evict } = await evictable();

    await db.dataset("cache", RELAXED);

    expect(await durabilitiesOf(db)).toEqual(["relaxed is relaxed", "strict is strict"]);
    expect((await place.run(["status", folder])).stdout).toContain("writes    relaxed in 1 of 2 processes");
    expect(statusPage(await server.overview())).toContain("durability: relaxed");
    await evict();
    await db.flush();
    await expect.poll(() => durabilitiesOf(db)).toEqual(["relaxed is relaxed", "strict is strict"]);
    const successor = new Program(
      folder,
      `open(folder).then((db) => db.watch().ready).then(() => console.log("open"));`,
    );
    await successor.line();
    await server.close();
    await expect.poll(() => durabilitiesOf(db)).toEqual(["relaxed is relaxed", "strict is strict"]);
    // It cannot serve, so it must leave before the successor ends.
    await db.close();
  },
);

test("the status shows that a volume of mkfs does not honour the option", async () => {
  const path = `${await newFolder()}.hf`;
  await makeVolume(path, { sizeBytes: 32 * 2 ** 20 });

  const db = await openHere(path, RELAXED);

  expect(await durabilitiesOf(db)).toEqual(["relaxed is strict"]);
  expect((await place.run(["status", path])).stdout).toContain("strict (relaxed is not honoured) in 1 of 1");
});

test("a flush resolves in memory and at rest, and fails when it is cancelled or closed", async () => {
  const folder = await newFolder();
  await (await openPatiently(folder)).close();

  for (const db of [
    await openPatiently(":memory:", RELAXED),
    await openPatiently(folder, { ...RELAXED, readOnly: true }),
  ]) {
    await expect(db.flush()).resolves.toBeUndefined();
    await expect(db.flush({ signal: AbortSignal.abort() })).rejects.toMatchObject({
      code: "ERR_HOLDFAST_CANCELLED",
    });
    await db.close();
    await expect(db.flush()).rejects.toMatchObject({ code: "ERR_HOLDFAST_CLOSED" });
  }
});

test("an unknown durability is refused", async () => {
  const [db, wrong] = [await openHere(":memory:"), { durability: "none" } as object];

  for (const call of [
    () => openPatiently(":memory:", wrong),
    () => db.dataset("a", wrong),
    () => db.queue("a", wrong),
  ])
    await expect(call()).rejects.toThrow(/durability.*relaxed/);
});
