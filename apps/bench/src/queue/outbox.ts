/*
 * Transactions that store an order together with its job, beside SQLite with a table as its outbox. Both are durable, and no worker runs.
 * A figure counts only if each transaction has left one job.
 */
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import type { Database } from "holdfast";
import { measureRow, type Row } from "../contest.ts";
import type { Program } from "../programs.ts";
import { withDirectory } from "../scratch.ts";
import type { QueueSizes } from "../sizes.ts";
import { DATA } from "./orders.ts";

/** Begins the line that asks a process for {@link storeOrders}. */
export const OUTBOX_ORDER = "outbox ";

interface Load {
  readonly side: "job" | "put" | "sqlite";
  readonly sqliteFile: string;
  readonly concurrency: number;
  readonly durationMs: number;
}

const QUEUE = "outbox";

const ORDER = { cents: 1250 };

/** One row for a lone caller, and one for all processes. */
export function outboxRows(
  db: Database,
  children: readonly Program[],
  { durationMs, runs, ...sizes }: QueueSizes & { readonly runs: number },
): Promise<readonly Row[]> {
  return withDirectory(async (folder) => {
    const sqliteFile = join(folder, "orders.db");
    using sqlite = new DatabaseSync(sqliteFile);
    sqlite.exec(`
      PRAGMA journal_mode = WAL;
      CREATE TABLE orders (key TEXT PRIMARY KEY, json TEXT);
      CREATE TABLE outbox (number INTEGER PRIMARY KEY, json TEXT)`);
    const queue = await db.queue(QUEUE);
    const countJobs = {
      job: async () => (await queue.counts()).waiting,
      put: () => db.count({ prefix: "mail/" }),
      sqlite: async () => Number(sqlite.prepare("SELECT count(*) AS n FROM outbox").get()?.["n"]),
    };
    const rows: Row[] = [];
    for (const [processes, concurrency] of [
      [1, 1],
      [sizes.processes, sizes.concurrency],
    ] as const) {
      const rate = (side: Load["side"]) => async (): Promise<number> => {
        const line =
          OUTBOX_ORDER + JSON.stringify({ side, sqliteFile, concurrency, durationMs } satisfies Load);
        const [before, startMs] = [await countJobs[side](), performance.now()];
        const answers = await Promise.all(children.slice(0, processes).map((child) => child.ask(line)));
        const elapsedMs = performance.now() - startMs;
        const count = answers.reduce((sum, answer) => sum + Number(answer), 0);
        const addedCount = (await countJobs[side]()) - before;
        if (addedCount !== count)
          throw new Error(`${count} transactions have left ${addedCount} jobs (${side})`);
        return (1000 * count) / elapsedMs;
      };
      rows.push(
        await measureRow({
          row: `an order and its job in one transaction, ${processes} × concurrency ${concurrency}`,
          unit: "jobs/s",
          isLowerBetter: false,
          runs,
          ours: rate("job"),
          peers: { "SQLite with an outbox table": rate("sqlite"), "a put in place of the job": rate("put") },
        }),
      );
    }
    return rows;
  });
}

/** Runs transactions in this process for a time, and resolves with their number. */
export async function storeOrders(db: Database, load: Load): Promise<string> {
  if (load.side === "sqlite") return String(storeInSqlite(load));
  const queue = await db.queue(QUEUE);
  const endMs = performance.now() + load.durationMs;
  let count = 0;
  const store = async (): Promise<void> => {
    do {
      const key = randomUUID();
      await db.transaction(async (tx) => {
        tx.put(`order/${key}`, ORDER);
        if (load.side === "job") await tx.in(queue).add(DATA);
        else tx.put(`mail/${key}`, DATA);
      });
      count += 1;
    } while (performance.now() < endMs);
  };
  await Promise.all(Array.from({ length: load.concurrency }, store));
  return String(count);
}

/** Its calls block, so a process has one transaction at a time. */
function storeInSqlite({ sqliteFile, durationMs }: Load): number {
  using sqlite = new DatabaseSync(sqliteFile, { timeout: 60_000 });
  sqlite.exec("PRAGMA synchronous = FULL");
  const order = sqlite.prepare("INSERT INTO orders VALUES (?, ?)");
  const job = sqlite.prepare("INSERT INTO outbox (json) VALUES (?)");
  const endMs = performance.now() + durationMs;
  let count = 0;
  do {
    sqlite.exec("BEGIN IMMEDIATE");
    order.run(randomUUID(), JSON.stringify(ORDER));
    job.run(JSON.stringify(DATA));
    sqlite.exec("COMMIT");
    count += 1;
  } while (performance.now() < endMs);
  return count;
}
