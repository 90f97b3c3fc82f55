/* The calls of the suite on tables of SQLite. */
import { join } from "node:path";
import type { Sqlite } from "../shop/sqlite-store.ts";
import type { FeatureStore } from "./store.ts";

const ITEMS = `
  PRAGMA journal_mode = WAL;
  PRAGMA synchronous = FULL;
  CREATE TABLE IF NOT EXISTS items (key TEXT PRIMARY KEY, value) WITHOUT ROWID`;

const OTHERS = `
  CREATE TABLE records (key TEXT PRIMARY KEY, team, points, value);
  CREATE INDEX rank ON records (team, points, key);
  CREATE TABLE ending (key TEXT PRIMARY KEY, value, ends) WITHOUT ROWID;
  CREATE INDEX ends ON ending (ends);
  CREATE TABLE ids AS SELECT 0 AS last;
  CREATE TABLE jobs (id INTEGER PRIMARY KEY, state, data);
  CREATE INDEX states ON jobs (state, id)`;

/** Opens a database in the folder. */
export function openSqlite(Database: new (file: string) => Sqlite, folder: string): FeatureStore {
  const db = new Database(join(folder, "data.db"));
  db.exec(`${ITEMS}; ${OTHERS}`);
  const insert = async (sql: string, rows: readonly (readonly unknown[])[]): Promise<void> => {
    const statement = db.prepare(sql);
    db.transaction((work) => work()).immediate(() => {
      for (const row of rows) statement.run(...row);
    });
  };
  const query = (sql: string): ((...values: unknown[]) => Promise<number>) => {
    const statement = db.prepare(sql).pluck();
    return async (...values) => Number(statement.get(...values));
  };
  const changes = query("SELECT changes()");
  const change = (sql: string, ...values: unknown[]): Promise<number> => {
    db.prepare(sql).run(...values);
    return changes();
  };
  const first = db.prepare("SELECT key FROM items ORDER BY key LIMIT 1").pluck();
  return {
    putItems: (players) =>
      insert(
        "REPLACE INTO items VALUES (?, ?)",
        players.map(({ key, value }) => [key, JSON.stringify(value)]),
      ),
    countItems: query("SELECT count(*) FROM items"),
    deleteItemsBefore: (key) => change("DELETE FROM items WHERE key < ?", key),
    firstKey: async () => String(first.get()),
    putRecords: (players) =>
      insert(
        "REPLACE INTO records VALUES (?, ?, ?, ?)",
        players.map(({ key, value }) => [key, value.team, value.points, JSON.stringify(value)]),
      ),
    countTeam: query("SELECT count(*) FROM records WHERE team = ?"),
    putEnding: (players, endMs) =>
      insert(
        "REPLACE INTO ending VALUES (?, ?, ?)",
        players.map(({ key, value }) => [key, JSON.stringify(value), endMs]),
      ),
    async sweep() {
      await change("DELETE FROM ending WHERE ends <= ?", Date.now());
      return await query("SELECT count(*) FROM ending")();
    },
    nextId: query("UPDATE ids SET last = last + 1 RETURNING last"),
    addJobs: (length) =>
      insert(
        "INSERT INTO jobs VALUES (NULL, 'waiting', ?)",
        Array.from({ length }, (_, number) => [JSON.stringify({ number })]),
      ),
    completeJobs: () => change("UPDATE jobs SET state = 'completed'"),
    cleanJobs: () => change("DELETE FROM jobs WHERE state = 'completed'"),
    async visit(location) {
      const other = new Database(location);
      other.exec(`${ITEMS}; REPLACE INTO items VALUES ('a', 1)`);
      other.close();
    },
    close: async () => db.close(),
  };
}
