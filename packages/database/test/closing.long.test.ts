/*
 * A program closes its database while a call is pending. Each method of each handle has a row here, or is named as no such call.
 *
 * A row makes its call at once, and returns true if the result is whole. The data is large enough for several steps of each call.
 */
import { EventEmitter } from "node:events";
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { KEY, serve, volumeOfFile } from "@holdfast/volume-node/test/remote/stage";
import { newFolder } from "@holdfast/workplace";
import type { SessionData } from "express-session";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { holdfastDriver, FastifyStore, LimitStore, SessionStore, KeyvHoldfast } from "./adapters.ts";
import {
  type ActiveJob,
  type Collection,
  connect,
  type Database,
  type Items,
  type Queue,
  type Transaction,
} from "../src/index.ts";
import { all, openHere, openPatiently } from "./stage.ts";

interface User {
  readonly rank: number;
  readonly text: string;
}

type Row<Handle> = (handle: Handle) => Promise<unknown>;
type Rows<Handle> = Readonly<Record<string, Row<Handle>>>;
type Users = Collection<User, typeof INDEXES>;

type Joined = Transaction & { readonly others: { plain: Items; users: Users; mail: Queue } };

interface Table<Handle> {
  readonly open: (db: Database) => Handle | Promise<Handle>;
  /** By default the database is closed. */
  readonly close?: (handle: Handle) => Promise<unknown>;
  /** The first word of a row's name is its method. */
  readonly rows: Rows<Handle>;
  /** The methods that return no promise, are internal, or close the handle themselves. */
  readonly others?: string;
}

/** More than a page of a scan has, in items and in bytes. */
const COUNT = 1200;
const TEXT = "x".repeat(300);
const KEYS = Array.from({ length: COUNT }, (_, at) => `key-${String(at).padStart(4, "0")}`);
const [FIRST = ""] = KEYS;
const ALL = { prefix: "key-" };
const PAGE = { limit: COUNT };
const FILE = new Uint8Array(3 << 20);
const INDEXES = { rank: { fields: ["rank"], unique: true } } as const;
const RECORDS = KEYS.map((key, rank) => ({ key, value: { rank, text: TEXT } }));
const NEW_USER = { rank: -1, text: "" };
const RANKS = { name: "ranks", change: (user: object) => ({ ...user, isRanked: true }) };
const SESSION = { cookie: { originalMaxAge: null }, text: TEXT } as SessionData;
/** Too long for the key of an item. */
const LONG_KEY = "k".repeat(2000);
const CLOSED = "ERR_HOLDFAST_CLOSED";

const home = mkdtempSync(join(tmpdir(), "holdfast-closing-"));
const template = join(home, "template");
/** Ends the function that has got this argument. */
const endings: WeakMap<object, () => void> = new WeakMap();
const { volume } = await volumeOfFile("closing-clients");

beforeAll(async () => {
  const db = await openPatiently(template);
  for (const items of [db, await db.dataset("plain"), await db.dataset("limited", { limitBytes: 8 << 20 })]) {
    await items.batch(KEYS.map((key) => ({ key, value: TEXT })));
    await items.snapshot("then");
  }
  const users = await db.collection<User>("users");
  await users.batch(RECORDS);
  await users.snapshot("without index");
  await (await usersOf(db)).snapshot("then");
  await (await db.objects("files")).put("file", FILE);
  const mail = await db.queue("mail", { attempts: 1 });
  const failed = Promise.withResolvers<void>();
  await Promise.all(KEYS.map((id) => mail.add(TEXT, { id })));
  const worker = mail.work(
    ({ id }) => {
      if (id === KEYS.at(-1)) failed.resolve();
      throw new Error("no such address");
    },
    { concurrency: 200 },
  );
  await failed.promise;
  await worker.close();
  await mail.add(TEXT, { id: "later", delayMs: 86_400_000, keepCompleted: { count: 1 } });
  await mail.schedule("daily", { everyMs: 86_400_000 });
  const [sessions, driver, cache] = [new SessionStore(db), holdfastDriver(db), new KeyvHoldfast(db)];
  await Promise.all(
    KEYS.flatMap((key) => [sessions.set(key, SESSION), driver.setItem(key, TEXT), cache.set(key, TEXT)]),
  );
  await driver.setItem(LONG_KEY, TEXT);
  await db.close();
});

afterAll(() => rmSync(home, { recursive: true }));

const READS: Rows<Pick<Items, "get" | "getMany" | "page" | "count">> = {
  get: async (items) => (await items.get(FIRST)) === TEXT,
  getMany: async (items) => (await items.getMany(KEYS)).every((value) => value === TEXT),
  page: async (items) => (await items.page(PAGE)).length === COUNT,
  count: async (items) => (await items.count()) === COUNT,
};

const SNAPSHOTS: Rows<Pick<Items, "snapshot" | "snapshots" | "rollback" | "destroySnapshot">> = {
  snapshot: (items) => done(items.snapshot("now")),
  snapshots: async (items) => (await items.snapshots()).at(-1)?.name === "then",
  rollback: (items) => done(items.rollback("then")),
  destroySnapshot: (items) => done(items.destroySnapshot("then")),
};

const ITEMS: Rows<Items> = {
  ...READS,
  ...SNAPSHOTS,
  has: (items) => items.has(FIRST),
  lifetime: async (items) => (await items.lifetime(FIRST)) !== undefined,
  put: (items) => done(items.put("new", TEXT, { ephemeral: true })),
  delete: (items) => done(items.delete(FIRST)),
  batch: (items) => done(items.batch(KEYS.map((key) => ({ key, value: 1 })))),
  compareAndSet: (items) => items.compareAndSet(FIRST, TEXT, 1),
  increment: async (items) => (await items.increment("new")) === 1,
  setLifetime: (items) => items.setLifetime(FIRST, { expiresMs: 1000 }),
  allocateIds: (items) => done(items.allocateIds(5)),
  deleteRange: async (items) => (await items.deleteRange(ALL)) === COUNT,
  transaction: (items) => items.transaction(async (tx) => (await tx.deleteRange(ALL)) === COUNT),
  usage: (items) => done(items.usage()),
  "page after a write": async (items) =>
    (await Promise.all([items.put(FIRST, 1), items.page(PAGE)]))[1].length === COUNT,
  "scan, which ends whole or fails": (items) => wholeOrClosed(items.scan()),
  "keys, which ends whole or fails": (items) => wholeOrClosed(items.keys()),
};
const NO_CALLS_OF_ITEMS = "at watch asOneCall unchecked update wallMs";

const RECORD_READS: Rows<ReturnType<Users["at"]>> = {
  get: async (users) => (await users.get(FIRST))?.rank === 0,
  getMany: async (users) => (await users.getMany(KEYS)).every((user) => user !== undefined),
  has: (users) => users.has(FIRST),
  lifetime: async (users) => (await users.lifetime(FIRST)) !== undefined,
  page: async (users) => (await users.page(PAGE)).items.length === COUNT,
  count: async (users) => (await users.count()) === COUNT,
  "page with a filter": async (users) =>
    (await users.page({ ...PAGE, filter: () => true })).items.length === COUNT,
  "count with a filter": async (users) => (await users.count({ filter: () => true })) === COUNT,
  "page of a query": async (users) =>
    (await users.page({ ...PAGE, orderBy: ["rank"] })).items.length === COUNT,
  totals: async (users) => (await users.totals({ by: ["rank"] })).length === COUNT,
  explain: async (users) => (await users.explain({ where: { rank: 0 } })).index === "rank",
  "keys, which ends whole or fails": (users) => wholeOrClosed(users.keys({ orderBy: ["rank"] })),
  indexes: async (users) => (await users.indexes()).length === 1,
  "scan, which ends whole or fails": (users) => wholeOrClosed(users.scan()),
};

const RECORD_WRITES: Rows<
  Pick<Users, "put" | "insert" | "add" | "delete" | "batch" | "update" | "setLifetime" | "deleteRange">
> = {
  put: (users) => done(users.put("new", NEW_USER)),
  insert: (users) => done(users.insert("new", NEW_USER)),
  add: (users) => done(users.add(NEW_USER)),
  delete: (users) => done(users.delete(FIRST)),
  batch: (users) => done(users.batch(KEYS.map((key) => ({ key })))),
  update: async (users) => (await users.update(FIRST, async () => NEW_USER))?.rank === -1,
  setLifetime: (users) => users.setLifetime(FIRST, { expiresMs: 1000 }),
  deleteRange: async (users) => (await users.deleteRange(ALL)) === COUNT,
  "deleteRange of a query": async (users) => (await users.deleteRange({ where: { rank: 0 } })) === 1,
};

const QUERIES: Rows<ReturnType<ReturnType<Users["at"]>["by"]>> = {
  get: async (index) => (await index.get(0))?.key === FIRST,
  page: async (index) => (await index.page(PAGE)).items.length === COUNT,
  count: async (index) => (await index.count()) === COUNT,
  "scan, which ends whole or fails": (index) => wholeOrClosed(index.scan()),
  "page with a filter": async (index) =>
    (await index.page({ ...PAGE, filter: () => true })).items.length === COUNT,
  "count with a filter": async (index) => (await index.count({ filter: () => true })) === COUNT,
  "keys, which ends whole or fails": (index) => wholeOrClosed(index.keys()),
};

table("a database", {
  open: (db) => db,
  others: `${NO_CALLS_OF_ITEMS} on once off close presentVolume capacityBytes`,
  rows: {
    ...ITEMS,
    dataset: (db) => done(db.dataset("new")),
    "dataset with a new limit": (db) => done(db.dataset("plain", { limitBytes: 8 << 20 })),
    collection: (db) => done(db.collection("new")),
    "collection with migrations and a new index": (db) =>
      done(
        db.collection<User>("users", {
          migrations: ["one", "two"].map((name) => ({ name, change: (user) => user })),
          indexes: { both: { fields: ["text", "rank"] } },
        }),
      ),
    "collection as a dry run": async (db) =>
      (await db.collection("users", { indexes: { text: { fields: ["rank"] } }, dryRun: true }))
        .recordsCount === COUNT,
    "collection of any shape": (db) => done(db.collection("users", { anyShape: true })),
    "collection without options, after one with a migration": (db) =>
      done(Promise.all([db.collection("users", { migrations: [RANKS] }), db.collection("users")])),
    collections: (db) => done(db.collections({ new: { indexes: INDEXES }, users: { migrations: [RANKS] } })),
    "collections as a dry run": async (db) =>
      (await db.collections({ new: {}, users: { migrations: [RANKS] } }, { dryRun: true })).users
        .changedCount === COUNT,
    queue: (db) => done(db.queue("new")),
    objects: (db) => done(db.objects("new")),
    datasets: async (db) => (await db.datasets()).includes("plain"),
    destroyDataset: (db) => done(db.destroyDataset("queues/mail")),
    backup: async (db) => (await db.backup(join(home, "backup"))).objectsCount === 1,
    flush: (db) => done(db.flush()),
    "flushBackup without a backup": (db) => failsWith("ERR_HOLDFAST_BACKUP_UNAVAILABLE", db.flushBackup()),
    status: async (db) => (await db.status()).queues?.length === 1,
    // A wait could last for ever, and `close` would release the lock anyway.
    "lock, which it refuses": (db) => failsWith(CLOSED, db.lock("lock")),
    "tryLock, which it refuses": (db) => failsWith(CLOSED, db.tryLock("lock")),
    "leader, which it refuses": (db) => failsWith(CLOSED, db.leader("lock")),
    "leader with a function": (db) => done(db.leader("lock", () => {})),
  },
});

table("a dataset with a limit", {
  open: (db) => db.dataset("limited"),
  rows: ITEMS,
  others: NO_CALLS_OF_ITEMS,
});

table("a snapshot", {
  open: (db) => db.at("then"),
  rows: {
    ...READS,
    "scan, which ends whole or fails": (past) => wholeOrClosed(past.scan()),
    "keys, which ends whole or fails": (past) => wholeOrClosed(past.keys()),
  },
});

table("a collection", {
  open: usersOf,
  others: "at by watch indexNamed",
  rows: {
    ...RECORD_READS,
    ...RECORD_WRITES,
    ...SNAPSHOTS,
    rebuild: (users) => done(users.rebuild()),
    dropIndex: (users) => users.dropIndex("rank"),
    check: async (users) => (await users.check()).recordsCount === COUNT,
    "rollback that builds an index": (users) => done(users.rollback("without index")),
  },
});

table("a collection whose index another handle has dropped", {
  async open(db) {
    const users = await usersOf(db);
    await (await db.collection("users")).dropIndex("rank");
    return { put: users.put.bind(users) };
  },
  rows: { put: (users) => done(users.put("new", NEW_USER)) },
});

table("an index", {
  open: async (db) => (await usersOf(db)).by("rank"),
  others: "pageIn",
  rows: { ...QUERIES, deleteRange: async (index) => (await index.deleteRange({ from: [0] })) === COUNT },
});

table("a snapshot of a collection", {
  open: async (db) => (await usersOf(db)).at("then"),
  rows: RECORD_READS,
  others: "by indexNamed",
});

table("an index of a snapshot", {
  open: async (db) => (await usersOf(db)).at("then").by("rank"),
  rows: QUERIES,
  others: "pageIn",
});

table("a transaction", {
  // Its function is pending, and makes each call only after `close` was called.
  async open(db) {
    const others = {
      plain: await db.dataset("plain"),
      users: await usersOf(db),
      mail: await db.queue("mail"),
    };
    return await pendingIn<Transaction>((body) => db.transaction(body)).then((tx) =>
      Object.assign(tx, { others }),
    );
  },
  others: "put delete",
  rows: later<Joined>({
    ...READS,
    has: (tx) => tx.has(FIRST),
    lifetime: async (tx) => (await tx.lifetime(FIRST)) !== undefined,
    increment: async (tx) => (await tx.increment("new")) === 1,
    deleteRange: async (tx) => (await tx.deleteRange(ALL)) === COUNT,
    transaction: (tx) => tx.transaction((inner) => inner.has(FIRST)),
    scan: async (tx) => (await all(tx.scan())).length === COUNT,
    keys: async (tx) => (await all(tx.keys())).length === COUNT,
    "in a dataset": async (tx) => (await tx.in(tx.others.plain).count()) === COUNT,
    "in a collection": async (tx) =>
      (await tx
        .in(tx.others.users)
        .by("rank")
        .deleteRange({ from: [0] })) === COUNT,
    "in a queue": async (tx) =>
      (await tx.in(tx.others.mail).add(TEXT)).isNew && (await tx.in(tx.others.mail).remove("later")),
  }),
});

table("a queue", {
  open: (db) => db.queue("mail"),
  others: "work events",
  rows: {
    add: async (mail) => (await mail.add(TEXT)).isNew,
    counts: async (mail) => (await mail.counts()).failed === COUNT,
    get: async (mail) => (await mail.get("later"))?.state === "delayed",
    list: async (mail) => (await mail.list("failed", { limit: 1000 })).jobs.length === 1000,
    failed: async (mail) => (await mail.failed()).length === COUNT,
    retry: (mail) => mail.retry(FIRST),
    remove: (mail) => mail.remove(FIRST),
    cancel: (mail) => mail.cancel("later"),
    clean: async (mail) => (await mail.clean("failed")) === COUNT,
    updateData: (mail) => mail.updateData(FIRST, 1),
    promote: (mail) => mail.promote("later"),
    setGlobalConcurrency: (mail) => done(mail.setGlobalConcurrency(1)),
    removeGlobalConcurrency: (mail) => done(mail.removeGlobalConcurrency()),
    setGlobalRateLimit: (mail) => done(mail.setGlobalRateLimit({ max: 1, durationMs: 1000 })),
    removeGlobalRateLimit: (mail) => done(mail.removeGlobalRateLimit()),
    limits: (mail) => done(mail.limits()),
    pause: (mail) => done(mail.pause()),
    resume: (mail) => done(mail.resume()),
    isPaused: async (mail) => !(await mail.isPaused()),
    schedule: (mail) => done(mail.schedule("new", { everyMs: 60_000 })),
    unschedule: (mail) => mail.unschedule("daily"),
    schedules: async (mail) => (await mail.schedules()).length === 1,
    "waitUntilFinished, which it refuses": (mail) => failsWith(CLOSED, mail.waitUntilFinished("later")),
  },
});

table("a running job", {
  async open(db) {
    const queue = await db.queue("new");
    await queue.add(0);
    return await pendingIn<ActiveJob>(async (handler) => void queue.work(handler));
  },
  rows: later<ActiveJob>({
    updateProgress: (job) => done(job.updateProgress(1)),
    updateData: (job) => done(job.updateData(1)),
  }),
});

table("a worker", {
  open: async (db) => (await db.queue("mail")).work(() => {}),
  others: "on once off",
  rows: { close: (worker) => done(worker.close()) },
});

table("a lock", { open: (db) => db.lock("lock"), rows: { release: (lock) => done(lock.release()) } });

table("a store of objects", {
  open: (db) => db.objects("files"),
  others: "list listFolder stream",
  rows: {
    put: async (files) => (await files.put("new", [FILE, FILE])).size === 2 * FILE.length,
    append: async (files) => (await files.append("file", FILE)).size === 2 * FILE.length,
    read: async (files) => (await files.read("file")).length === FILE.length,
    stat: async (files) => (await files.stat("file")) !== undefined,
    open: (files) => done(files.open("file")),
    delete: (files) => files.delete("file"),
    usage: (files) => done(files.usage()),
  },
});

table("an open object", {
  open: async (db) => await (await db.objects("files")).open("file"),
  others: "stream",
  rows: {
    read: async (file) => (await file.read(0, new Uint8Array(FILE.length))) === FILE.length,
    close: (file) => done(file.close()),
  },
});

adapter("the store for Keyv", (db) => new KeyvHoldfast(db), {
  begin: (cache) => cache.has(FIRST),
  close: (cache) => cache.close(),
  others: "close disconnect iterator",
  rows: {
    get: async (cache) => (await cache.get(FIRST)) === TEXT,
    getMany: async (cache) => (await cache.getMany(KEYS)).every((value) => value === TEXT),
    has: (cache) => cache.has(FIRST),
    hasMany: async (cache) => (await cache.hasMany(KEYS)).every(Boolean),
    set: (cache) => cache.set("new", TEXT),
    setMany: async (cache) => (await cache.setMany(KEYS.map((key) => ({ key, value: 1 })))).every(Boolean),
    delete: (cache) => cache.delete(FIRST),
    deleteMany: (cache) => cache.deleteMany(KEYS),
    clear: (cache) => done(cache.clear()),
  },
});

const SESSIONS: Rows<SessionStore | FastifyStore> = {
  get: (store) => done(store.get(FIRST)),
  set: (store) => done(store.set("new", SESSION)),
  destroy: (store) => done(store.destroy(FIRST)),
  "compareAndSet of a missing session": (store) =>
    failsWith("ENOENT", store.compareAndSet("none", "1", SESSION)),
};

adapter("the store for express-session", (db) => new SessionStore(db), {
  begin: (store) => store.get(FIRST),
  close: (store) => store.close(),
  others: "close createSession load regenerate",
  rows: {
    ...SESSIONS,
    touch: (store) => done(store.touch(FIRST, SESSION)),
    all: async (store) => (await store.all())?.length === COUNT,
    length: async (store) => (await store.length()) === COUNT,
    clear: (store) => done(store.clear()),
  },
});

adapter("the store for @fastify/session", (db) => new FastifyStore(db), {
  begin: (store) => store.get(FIRST),
  close: (store) => store.close(),
  others: "close",
  rows: SESSIONS,
});

adapter("the store for express-rate-limit", limitStoreOf, {
  begin: (store) => store.get(FIRST),
  close: (store) => store.close(),
  others: "close shutdown init",
  rows: {
    get: (store) => done(store.get(FIRST)),
    increment: async (store) => (await store.increment(FIRST)).totalHits === 1,
    decrement: (store) => done(store.decrement(FIRST)),
    resetKey: (store) => done(store.resetKey(FIRST)),
    resetAll: (store) => done(store.resetAll()),
  },
});

adapter("the driver for unstorage", (db) => holdfastDriver(db), {
  begin: (driver) => driver.hasItem(FIRST),
  close: (driver) => driver.dispose(),
  others: "dispose",
  rows: {
    "watch, which it may refuse": (driver) =>
      driver
        .watch(() => {})
        .then(
          () => true,
          (error: { code?: string }) => error.code === CLOSED || error,
        ),
    hasItem: (driver) => driver.hasItem(FIRST),
    getItem: async (driver) => (await driver.getItem(FIRST)) === TEXT,
    getItemRaw: async (driver) => (await driver.getItemRaw(FIRST)) === TEXT,
    getMeta: async (driver) => (await driver.getMeta(FIRST)) !== null,
    setItem: (driver) => done(driver.setItem("new", TEXT)),
    setItemRaw: (driver) => done(driver.setItemRaw("new", TEXT)),
    removeItem: (driver) => done(driver.removeItem(FIRST)),
    getKeys: async (driver) => (await driver.getKeys()).length === COUNT + 1,
    clear: (driver) => done(driver.clear()),
    "clear below a long base": (driver) => done(driver.clear(LONG_KEY)),
  },
});

describe("a client's close waits for a pending write", () => {
  const connected = async () => {
    const { address } = await serve(volume, [{ key: KEY, manage: ["*", "store:*"] }]);
    const client = await connect(address, { key: KEY, connectTimeoutMs: 600_000 });
    onTestFinished(() => client.close());
    return client;
  };

  test.each(Object.entries(RECORD_WRITES))("of a collection: %s", async (name, row) => {
    const client = await connected();
    const users = await client.collection<User, typeof INDEXES>(name.replaceAll(" ", "-"), {
      indexes: INDEXES,
    });
    await users.batch(RECORDS);

    expect(await outcomeAt(row(users), client.close())).toBe(true);
  });

  test("of items and objects", async () => {
    const client = await connected();
    const [items, files] = [await client.dataset("main"), await client.objects("files", { create: true })];
    const writes = [
      items.put("a", TEXT),
      items.delete("b"),
      items.batch(KEYS.map((key) => ({ key, value: TEXT }))),
      items.compareAndSet("c", undefined, TEXT),
      items.increment("d"),
      files.put("a", [FILE, FILE]),
      files.append("b", FILE),
      files.delete("c"),
    ];

    expect(await outcomeAt(done(Promise.all(writes)), client.close())).toBe(true);
  });
});

test("a collection and a snapshot refuse later calls, also while another handle keeps the database open", async () => {
  const folder = await filledFolder();
  const [db] = [await openHere(folder), await openHere(folder)];
  const users = await usersOf(db);
  const past = users.at("then");
  const scans = [users, past].flatMap((reader) => [reader.scan(), reader.by("rank").scan()]);
  for (const scan of scans) await scan.next();

  await db.close();

  const calls = [
    usersOf(db),
    db.collections({ users: {}, new: {} }),
    users.rebuild(),
    users.dropIndex("rank"),
    users.check(),
    users.rollback("then"),
    users.deleteRange(ALL),
    users.page(PAGE),
    past.page(PAGE),
    past.by("rank").count(),
    db.page({ limit: 1 }),
    db.at("then").page({ limit: 1 }),
    ...scans.map(all),
  ];
  expect(await Promise.all(calls.map((call) => failsWith(CLOSED, call)))).toEqual(calls.map(() => true));
});

test.each([1, 2])(
  "the signal of close interrupts a migration, which the next call resumes: %i handles",
  async (count) => {
    const folder = await filledFolder();
    const db = await openPatiently(folder);
    if (count === 2) await openHere(folder);
    const [impatience, closed] = [new AbortController(), Promise.withResolvers<void>()];
    const rehearsing = Promise.withResolvers<void>();
    const slowly = async (user: User): Promise<User> => {
      // The pass calls the function only for the record that has changed since the rehearsal.
      if (user.text === TEXT) rehearsing.resolve();
      else impatience.abort();
      await (user.text === TEXT ? rewritten : closed.promise);
      return user;
    };
    const users = await db.collection<User>("users");
    const migrated = db.collection("users", { migrations: [{ name: "slow", change: slowly }] });
    const rewritten = rehearsing.promise.then(() => users.put(FIRST, NEW_USER));
    await rewritten;
    const outcome = Promise.allSettled([migrated]);

    await expect(db.close({ signal: impatience.signal })).rejects.toMatchObject({
      code: "ERR_HOLDFAST_CANCELLED",
    });
    closed.resolve();

    expect(await outcome).toMatchObject([{ reason: { code: CLOSED } }]);
    const migrations = [{ name: "slow", change: (user: User) => user }];
    expect(await (await (await openHere(folder)).collection("users", { migrations })).count()).toBe(COUNT);
  },
);

function table<Handle extends object>(
  subject: string,
  { open, close, rows, others = "" }: Table<Handle>,
): void {
  describe(subject, () => {
    test.each(Object.entries(rows))("close waits for %s", async (_name, row) => {
      const db = await openHere(await filledFolder());
      const handle = await open(db);

      expect(await outcomeAt(row(handle), close?.(handle) ?? db.close())).toBe(true);
    });

    test("has a row for each method", async () => {
      const handle = await open(await openHere(await filledFolder()));
      endings.get(handle)?.();

      const named = new Set([...Object.keys(rows).map((name) => name.split(/\W/)[0]), ...others.split(" ")]);
      expect(methodsOf(handle).filter((name) => !named.has(name))).toEqual([]);
    });
  });
}

/** The adapter's own `close` also waits for calls that wait for its opening. */
function adapter<Handle extends object>(
  subject: string,
  make: (db: Database) => Handle,
  {
    begin,
    close,
    ...rest
  }: Required<Omit<Table<Handle>, "open">> & { readonly begin: (handle: Handle) => Promise<unknown> },
): void {
  table(`${subject}, at its own close`, { ...rest, open: make, close });
  table(`${subject}, at that of its database`, {
    ...rest,
    async open(db) {
      const handle = make(db);
      await begin(handle);
      return handle;
    },
  });
}

/** What the call has given by the time that `closed` resolves. */
async function outcomeAt(call: Promise<unknown>, closed: Promise<unknown>): Promise<unknown> {
  let outcome: unknown = "still pending";
  void call.then(
    (result) => (outcome = result),
    (error: unknown) => (outcome = error),
  );
  await closed;
  // The result passes through some promises on its way here.
  await setImmediate();
  return outcome;
}

/** The argument of a function that the database has called. The function goes on until the row of that argument has ended. */
async function pendingIn<Argument extends object>(
  run: (body: (argument: Argument) => Promise<void>) => Promise<void>,
): Promise<Argument> {
  const [begun, ended] = [Promise.withResolvers<Argument>(), Promise.withResolvers<void>()];
  const ran = run((argument) => {
    endings.set(argument, () => ended.resolve());
    begun.resolve(argument);
    return ended.promise;
  });
  onTestFinished(() => ran);
  return await begun.promise;
}

/** Rows for the argument of {@link pendingIn}. They make their calls after `close` was called. */
function later<Handle extends object>(rows: Rows<Handle>): Rows<Handle> {
  const delayed =
    (row: Row<Handle>): Row<Handle> =>
    async (handle) => {
      await setImmediate();
      return await row(handle).finally(endings.get(handle));
    };
  return Object.fromEntries(Object.entries(rows).map(([name, row]) => [name, delayed(row)]));
}

function methodsOf(handle: object | null): string[] {
  if (handle === null || handle === Object.prototype || handle === EventEmitter.prototype) return [];
  const own = Object.entries(Object.getOwnPropertyDescriptors(handle)).flatMap(([name, { value }]) =>
    typeof value === "function" && name !== "constructor" ? name : [],
  );
  return [...own, ...methodsOf(Object.getPrototypeOf(handle))];
}

async function filledFolder(): Promise<string> {
  const folder = await newFolder();
  cpSync(template, folder, { recursive: true });
  return folder;
}

function usersOf(db: Database): Promise<Users> {
  return db.collection<User, typeof INDEXES>("users", { indexes: INDEXES });
}

function limitStoreOf(db: Database): LimitStore {
  const store = new LimitStore(db, { prefix: "hits" });
  store.init({ windowMs: 60_000 });
  return store;
}

async function done(call: Promise<unknown>): Promise<boolean> {
  await call;
  return true;
}

/** True, or what came instead. */
function failsWith(code: string, call: Promise<unknown>): Promise<unknown> {
  return call.then(
    () => "no error",
    (error: { code?: string }) => error.code === code || error,
  );
}

/** A loop may be abandoned, so `close` cannot wait for it. But it must not end early without an error. */
function wholeOrClosed(steps: AsyncIterable<unknown>): Promise<unknown> {
  return all(steps).then(
    ({ length }) => length === COUNT,
    (error: { code?: string }) => error.code === CLOSED || error,
  );
}
