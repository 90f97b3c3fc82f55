/*
 * Three databases behind one interface, with text as keys and values. A write resolves when it is on the disk.
 */
import { HoldfastLevel } from "@holdfast/level";

/** A key with its value, as an operation of Level. */
export interface Put {
  readonly type: "put";
  readonly key: string;
  readonly value: string;
}

/** What the suite does with a database. */
export interface Database {
  put(key: string, value: string): Promise<unknown>;
  batch(puts: Put[]): Promise<unknown>;
  get(key: string): Promise<string | undefined>;
  getMany(keys: string[]): Promise<readonly (string | undefined)[]>;
  range(first: string, limit: number): Promise<readonly unknown[]>;
  /** Visits all entries one by one. */
  count(): Promise<number>;
  close(): Promise<void>;
}

/** Opens "holdfast", "classic-level" or "lmdb" in a folder. */
export async function openDatabase(name: string, folder: string, sizeBytes?: bigint): Promise<Database> {
  if (name === "lmdb") return await openLmdb(folder);
  const isOurs = name === "holdfast";
  const db = isOurs ? new HoldfastLevel(folder, { sizeBytes }) : await classicLevel(folder);
  const durable: object = isOurs ? {} : { sync: true };
  await db.open();
  return {
    put: (key, value) => db.put(key, value, durable),
    batch(puts) {
      // With an array, abstract-level would copy the option `sync` into each operation.
      const batch = db.batch();
      for (const { key, value } of puts) batch.put(key, value);
      return batch.write(durable);
    },
    get: (key) => db.get(key),
    getMany: (keys) => db.getMany(keys),
    range: (gte, limit) => db.iterator({ gte, limit }).all(),
    async count() {
      let count = 0;
      for await (const [, value] of db.iterator()) if (value !== "") count += 1;
      return count;
    },
    close: () => db.close(),
  };
}

async function classicLevel(folder: string): Promise<HoldfastLevel> {
  const { ClassicLevel } = await import("classic-level");
  // Its cache holds all entries, as ours does. Only the calls of abstract-level are used.
  return new ClassicLevel(folder, { cacheSize: 256 << 20 }) as unknown as HoldfastLevel;
}

async function openLmdb(path: string): Promise<Database> {
  const { open } = await import("lmdb");
  // With overlapping syncs, a write would resolve before it is flushed.
  const db = open<string, string>({ path, encoding: "string", overlappingSync: false });
  return {
    put: (key, value) => db.put(key, value),
    batch: (puts) =>
      db.batch(() => {
        for (const { key, value } of puts) void db.put(key, value);
      }),
    get: async (key) => db.get(key),
    getMany: async (keys) => keys.map((key) => db.get(key)),
    range: async (start, limit) => [...db.getRange({ start, limit })],
    async count() {
      let count = 0;
      for (const { value } of db.getRange()) if (value !== "") count += 1;
      return count;
    },
    close: () => db.close(),
  };
}
