/* The shop in four tables of SQLite. Expired rows are ignored, and never deleted. */
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Setting } from "./orders.ts";
import {
  type Customer,
  FIRST_ORDER_IDS,
  PAGE_LENGTH,
  recordIn,
  SESSION_MS,
  type ShopStore,
  textOf,
  WINDOW_MS,
} from "./records.ts";

interface Statement {
  run(...values: unknown[]): unknown;
  get(...values: unknown[]): unknown;
  all(...values: unknown[]): unknown[];
  pluck(): Statement;
}

/** A database of better-sqlite3. */
export interface Sqlite {
  exec(sql: string): void;
  prepare(sql: string): Statement;
  transaction(run: (work: () => void) => void): { immediate(work: () => void): void };
  close(): void;
}

const SCHEMA = `
  PRAGMA journal_mode = WAL;
  PRAGMA synchronous = FULL;
  CREATE TABLE IF NOT EXISTS hits (address TEXT PRIMARY KEY, count INTEGER, ends INTEGER) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS sessions (id TEXT PRIMARY KEY, record TEXT, ends INTEGER) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS users (id TEXT PRIMARY KEY, record TEXT) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS orders (user TEXT, id TEXT, record TEXT, PRIMARY KEY (user, id)) WITHOUT ROWID`;

const HIT = `
  INSERT INTO hits VALUES (:address, 1, :now + ${WINDOW_MS})
  ON CONFLICT DO UPDATE SET count = iif(ends > :now, count + 1, 1), ends = iif(ends > :now, ends, excluded.ends)
  RETURNING count`;

/** Opens the file and prepares all statements. */
export async function openSqlite({ module, location }: Setting): Promise<ShopStore> {
  // The suite has chosen the module for the store.
  const sqlite = (await import(pathToFileURL(module).href)) as { default: new (file: string) => Sqlite };
  const db = new sqlite.default(join(location, "shop.db"));
  db.exec(SCHEMA);
  const hit = db.prepare(HIT).pluck();
  const getSession = db.prepare("SELECT record FROM sessions WHERE id = ? AND ends > ?").pluck();
  const getUser = db.prepare("SELECT record FROM users WHERE id = ?").pluck();
  const getOrders = db
    .prepare(`SELECT record FROM orders WHERE user = ? ORDER BY id DESC LIMIT ${PAGE_LENGTH}`)
    .pluck();
  const putSession = db.prepare("REPLACE INTO sessions VALUES (?, ?, ?)");
  const putUser = db.prepare("REPLACE INTO users VALUES (?, ?)");
  const addOrder = db.prepare("INSERT INTO orders VALUES (?, ?, ?)");
  const transaction = db.transaction((work) => work());
  const renewSession = (customer: Customer): unknown =>
    putSession.run(customer.sessionId, textOf(customer), Date.now() + SESSION_MS);
  return {
    fill: (customers) =>
      transaction.immediate(() => {
        for (const customer of customers) {
          putUser.run(customer.userId, textOf(customer));
          renewSession(customer);
          for (const id of FIRST_ORDER_IDS) addOrder.run(customer.userId, id, textOf(customer));
        }
      }),
    hit: ({ address }) => Number(hit.all({ address, now: Date.now() })[0]),
    session: ({ sessionId }) => recordIn(getSession.get(sessionId, Date.now())),
    user: ({ userId }) => recordIn(getUser.get(userId)),
    newestOrders: ({ userId }) => getOrders.all(userId).flatMap((text) => recordIn(text) ?? []),
    buy: (customer, orderId) =>
      transaction.immediate(() => {
        const user = recordIn(getUser.get(customer.userId));
        putUser.run(customer.userId, JSON.stringify({ ...user, changedAtMs: Date.now() }));
        addOrder.run(customer.userId, orderId, textOf(customer));
      }),
    renewSession,
    close: () => db.close(),
  };
}
