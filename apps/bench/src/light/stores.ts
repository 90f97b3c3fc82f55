/*
 * The stores behind one interface for JSON values. Each write is durable when it returns, unless the setting is relaxed.
 */
import { pathToFileURL } from "node:url";
import type * as Holdfast from "holdfast";
import { openSqlite as openSqliteBytes, type SqliteModule } from "../mixes/stores.ts";
import type { Setting } from "./orders.ts";

/** A value of about 200 bytes, as a session has it. */
export interface Session {
  readonly key: string;
  readonly seenAtMs: number;
  readonly roles: readonly string[];
  readonly note: string;
}

export interface JsonStore {
  get(key: string): Promise<Session | undefined>;
  put(key: string, session: Session): Promise<unknown>;
  close(): unknown;
}

const SESSION_MS = 3_600_000;

/** A new value for a key. */
export function sessionOf(key: string): Session {
  return { key, seenAtMs: Date.now(), roles: ["reader", "writer"], note: "n".repeat(100) };
}

/** Opens a store, and loads no module of another. */
export function openStore(setting: Setting): Promise<JsonStore> {
  const openers = {
    holdfast: openHoldfast,
    "better-sqlite3": openSqlite,
    redis: openRedis,
    timers: openNone,
  };
  return openers[setting.store](setting);
}

async function openHoldfast({ module, location, isRelaxed, calls }: Setting): Promise<JsonStore> {
  // The suite has chosen the module for the store.
  const { open } = (await import(pathToFileURL(module).href)) as typeof Holdfast;
  const db = await open<Session>(location, isRelaxed ? { durability: "relaxed" } : {});
  if (calls !== "rare") return db;
  return {
    get: (key) => db.get(key),
    put: (key, session) => db.put(key, session, { expiresMs: SESSION_MS }),
    close: () => db.close(),
  };
}

async function openSqlite({ module, location, isRelaxed }: Setting): Promise<JsonStore> {
  const sqlite = (await import(pathToFileURL(module).href)) as SqliteModule;
  const store = openSqliteBytes(sqlite, location, isRelaxed ? "NORMAL" : "FULL");
  const decoder = new TextDecoder();
  return {
    async get(key) {
      const bytes = await store.get(key);
      return bytes && parsed(decoder.decode(bytes));
    },
    put: async (key, session) => await store.put(key, Buffer.from(JSON.stringify(session))),
    close: () => store.close(),
  };
}

async function openRedis({ location, calls }: Setting): Promise<JsonStore> {
  const { Redis } = await import("ioredis");
  const redis = new Redis({ path: location, lazyConnect: true, retryStrategy: null });
  await redis.connect();
  return {
    async get(key) {
      const text = await redis.get(key);
      return text === null ? undefined : parsed(text);
    },
    put: (key, session) =>
      calls === "rare"
        ? redis.set(key, JSON.stringify(session), "PX", SESSION_MS)
        : redis.set(key, JSON.stringify(session)),
    close: () => redis.quit(),
  };
}

function openNone(): Promise<JsonStore> {
  return Promise.resolve({
    get: (key) => Promise.resolve(sessionOf(key)),
    put: () => Promise.resolve(),
    close: () => undefined,
  });
}

function parsed(text: string): Session {
  // Only this suite has written the store, and the reader checks the key.
  return JSON.parse(text) as Session;
}
