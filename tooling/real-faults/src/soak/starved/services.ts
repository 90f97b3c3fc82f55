/* The same small service on both stores. Each write is durable when it returns. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type * as Holdfast from "holdfast";
import { type Counters, type Note, type Setting, sharedNowMs } from "./orders.ts";

export interface Service {
  /** Gets and puts a session, increments the counter of requests, and adds a job. */
  request(number: number): unknown;
  /** Opens the queue, and runs its jobs from now on. */
  work(): unknown;
  countScript(): unknown;
  counters(): Counters | Promise<Counters>;
  close(): unknown;
}

type Tell = (note: Note) => void;

interface Sqlite {
  exec(sql: string): void;
  prepare(sql: string): {
    run(...values: unknown[]): unknown;
    pluck(): { get(...values: unknown[]): unknown };
  };
  close(): void;
}

type SqliteClass = new (file: string, options: { readonly timeout: number }) => Sqlite;

/** All workers use all sessions. */
const SESSIONS_COUNT = 23;

/** Longer than a phase waits for any answer. */
const SQLITE_PATIENCE_MS = 600_000;

/** SQLite tells no process of a new job. */
const SQLITE_POLL_MS = 200;

/** Opens a service, and loads no module of the other store. */
export async function openService({ store, module, folder }: Setting, tell: Tell): Promise<Service> {
  // The run has chosen the module for the store.
  const loaded: unknown = await import(pathToFileURL(module).href);
  return store === "holdfast"
    ? await onHoldfast(loaded as typeof Holdfast, folder, tell)
    : onSqlite((loaded as { readonly default: SqliteClass }).default, folder, tell);
}

async function onHoldfast({ open }: typeof Holdfast, folder: string, tell: Tell): Promise<Service> {
  const hear = (facts: object): void => {
    const note = noteOf({ ...facts });
    if (note !== undefined) tell(note);
  };
  const log = { debug: () => {}, info: hear, warn: hear, error: hear };
  const db = await open<number>(folder, { volume: { log } });
  db.on("lost", () => tell({ type: "lost" }));
  let queue: Holdfast.Queue<number> | undefined;
  const jobs = async (): Promise<Holdfast.Queue<number>> => (queue ??= await db.queue<number>("jobs"));
  return {
    async request(number) {
      const key = sessionOf(number);
      await db.put(key, ((await db.get(key)) ?? 0) + 1);
      await db.increment("requests");
      await (await jobs()).add(number);
    },
    work: async () =>
      (await jobs()).work(({ data }) => tell({ type: "job-ran", number: data }), {
        onError: (error) => tell({ type: "failed", error: String(error) }),
      }),
    countScript: () => db.increment("scripts"),
    counters: async () => ({
      requests: (await db.get("requests")) ?? 0,
      scripts: (await db.get("scripts")) ?? 0,
      waiting: (await (await jobs()).counts()).waiting,
    }),
    close: () => db.close(),
  };
}

function noteOf({ event, term, rid, successor }: Readonly<Record<string, unknown>>): Note | undefined {
  if (event === "member.evicted") return { type: "evicted", rid: String(rid) };
  if (event === "election.won")
    return { type: "elected", term: Number(term), rid: String(rid), atMs: sharedNowMs() };
  if (event === "server.handed-over")
    return { type: "handed-over", term: Number(term), successor: String(successor) };
  return undefined;
}

function onSqlite(Database: SqliteClass, folder: string, tell: Tell): Service {
  mkdirSync(folder, { recursive: true });
  const db = new Database(join(folder, "db"), { timeout: SQLITE_PATIENCE_MS });
  db.exec(`PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;
    CREATE TABLE IF NOT EXISTS items (key TEXT PRIMARY KEY, value INTEGER) WITHOUT ROWID;
    CREATE TABLE IF NOT EXISTS jobs (number INTEGER PRIMARY KEY, active INTEGER)`);
  const select = db.prepare("SELECT value FROM items WHERE key = ?").pluck();
  const get = (key: string): number => Number(select.get(key) ?? 0);
  const put = db.prepare("INSERT INTO items VALUES (?, ?) ON CONFLICT DO UPDATE SET value = excluded.value");
  const increment = db.prepare("INSERT INTO items VALUES (?, 1) ON CONFLICT DO UPDATE SET value = value + 1");
  const add = db.prepare("INSERT INTO jobs VALUES (?, 0)");
  const waiting = db.prepare("SELECT number FROM jobs WHERE NOT active LIMIT 1").pluck();
  const take = db.prepare("UPDATE jobs SET active = 1 WHERE number = ? AND NOT active RETURNING 1").pluck();
  const remove = db.prepare("DELETE FROM jobs WHERE number = ?");
  const runJobs = (): void => {
    for (let number = waiting.get(); typeof number === "number"; number = waiting.get()) {
      if (take.get(number) === undefined) continue;
      tell({ type: "job-ran", number });
      remove.run(number);
    }
  };
  let poll: NodeJS.Timeout | undefined;
  return {
    request(number) {
      put.run(sessionOf(number), get(sessionOf(number)) + 1);
      increment.run("requests");
      add.run(number);
    },
    work: () => (poll = setInterval(runJobs, SQLITE_POLL_MS)),
    countScript: () => increment.run("scripts"),
    counters: () => ({
      requests: get("requests"),
      scripts: get("scripts"),
      waiting: Number(db.prepare("SELECT count(*) FROM jobs").pluck().get()),
    }),
    close() {
      clearInterval(poll);
      db.close();
    },
  };
}

function sessionOf(number: number): string {
  return `session/${number % SESSIONS_COUNT}`;
}
