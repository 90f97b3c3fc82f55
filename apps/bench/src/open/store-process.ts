/*
 * One store as a program would open it. It loads nothing else, so that its start can be timed.
 *
 * After its first put it says the processor time so far, in microseconds. Then it obeys "fill COUNT" and "idle MS".
 */
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import type * as Holdfast from "holdfast";
import type * as Lmdb from "lmdb";
import { processorUs } from "../processor-time.ts";

interface Store {
  put(key: string, value: object): unknown;
  close(): unknown;
}

interface Sqlite {
  exec(sql: string): void;
  prepare(sql: string): { run(...values: readonly string[]): unknown };
  close(): void;
}

/** Calls under way in each process. */
const LOOPS_COUNT = 8;

const [kind = "", path = "", folder = ""] = process.argv.slice(2);
const store = await openStore(await import(pathToFileURL(path).href));
await store.put("first", { born: 1815 });
process.on("message", (line: string) => void obey(line).then((answer) => process.send?.(answer)));
process.once("disconnect", () => void store.close());
process.send?.(String(processorUs()));

/** Each put is durable when it returns. The suite has chosen the module for the kind. */
async function openStore(module: unknown): Promise<Store> {
  if (kind === "holdfast") return await (module as typeof Holdfast).open(folder);
  if (kind === "lmdb") {
    const db = (module as typeof Lmdb).open({ path: folder, overlappingSync: false });
    return {
      put: (key, value) => db.put(key, value),
      close: () => db.close(),
    };
  }
  mkdirSync(folder, { recursive: true });
  const db = new (module as { readonly default: new (file: string) => Sqlite }).default(join(folder, "db"));
  db.exec("PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL");
  db.exec("CREATE TABLE IF NOT EXISTS items (key TEXT PRIMARY KEY, value TEXT) WITHOUT ROWID");
  const put = db.prepare("INSERT OR REPLACE INTO items VALUES (?, ?)");
  return {
    put: (key, value) => put.run(key, JSON.stringify(value)),
    close: () => db.close(),
  };
}

async function obey(line: string): Promise<string> {
  const [order, first] = line.split(" ");
  if (order === "fill") return String(await fill(Number(first)));
  const [bytes, us] = [writtenBytes(), processorUs()];
  await sleep(Number(first));
  return JSON.stringify({ us: processorUs() - us, bytes: writtenBytes() - bytes });
}

function putUser(index: number): unknown {
  return store.put(`user/${index}`, { index, note: "x".repeat(160) });
}

async function fill(count: number): Promise<number> {
  let next = 0;
  await inLoops(async () => {
    while (next < count) await putUser((next += 1) - 1);
  });
  return count;
}

async function inLoops(loop: () => Promise<void>): Promise<void> {
  await Promise.all(Array.from({ length: LOOPS_COUNT }, loop));
}

/** The bytes for the disk. `wchar` would also count those with which threads wake the event loop. */
function writtenBytes(): number {
  return Number(/^write_bytes: (\d+)/m.exec(readFileSync("/proc/self/io", "utf8"))?.[1]);
}
