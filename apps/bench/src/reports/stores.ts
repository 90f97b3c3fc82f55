/* The invoices in a collection and in a table of SQLite, and the six pages of an app for each. */
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { pathToFileURL } from "node:url";
import type * as Holdfast from "holdfast";
import { type Invoice, type KeyedInvoice, LAST_YEAR_MS, type Ledger } from "./invoices.ts";

/** One store with one kind of index. */
export interface Side extends Ledger {
  /** The path of Holdfast's module. Absent for SQLite. */
  readonly module?: string;
  /** True if the index has all fields that the pages test, sort and sum. */
  readonly isCovering: boolean;
  readonly folder: string;
}

/** The pages of the app. */
export type PageName = "months" | "debts" | "large" | "smallest" | "late" | "hundredth";

/** Each page gives the same result in all stores. */
export interface InvoiceStore {
  readonly pages: Readonly<Record<PageName, (tenant: string) => Promise<unknown>>>;
  batch(invoices: readonly KeyedInvoice[]): Promise<unknown>;
  close(): Promise<void>;
}

const PAGE_LENGTH = 20;
const OFFSET = 99 * PAGE_LENGTH;
const LARGE_CENTS = 50_000;

/** Opens a store, and creates its index if that is missing. */
export async function openStore(side: Side): Promise<InvoiceStore> {
  return side.module === undefined
    ? tableOf(side)
    : await collectionOf(await import(pathToFileURL(side.module).href), side);
}

async function collectionOf({ open, is }: typeof Holdfast, side: Side): Promise<InvoiceStore> {
  const db = await open(side.folder);
  const invoices = await db.collection<Invoice>("invoices", {
    indexes: {
      issued: { fields: ["tenant", "at"], include: side.isCovering ? ["status", "cents", "customer"] : [] },
    },
  });
  const at = is.within({ from: new Date(LAST_YEAR_MS) });
  const sumsOf = async (
    where: Holdfast.Where<Invoice>,
    field: Holdfast.GroupField<Invoice>,
  ): Promise<unknown> =>
    (await invoices.totals({ where, by: [field], sum: ["cents"] })).map(({ group, sum }) => [
      group[0],
      sum.cents,
    ]);
  const listOf = async (options: Omit<Holdfast.ListPageOptions<Invoice>, "limit">): Promise<unknown> =>
    (await invoices.page({ ...options, limit: PAGE_LENGTH })).items.map(({ key, value }) => [
      key,
      value.cents,
    ]);
  return {
    pages: {
      months: (tenant) => sumsOf({ tenant }, { path: "at", per: "month", timeZone: "UTC" }),
      debts: (tenant) => sumsOf({ tenant, status: is.oneOf(["open", "late"]) }, "customer"),
      large: (tenant) => invoices.count({ where: { tenant, at, cents: is.within({ from: LARGE_CENTS }) } }),
      smallest: (tenant) => listOf({ where: { tenant, at }, orderBy: ["cents"] }),
      late: (tenant) => listOf({ where: { tenant, status: "late" }, orderBy: ["at"] }),
      hundredth: (tenant) => listOf({ where: { tenant }, orderBy: ["at"], offset: OFFSET }),
    },
    batch: (changes) => invoices.batch(changes),
    close: () => db.close(),
  };
}

function tableOf({ folder, isCovering }: Side): InvoiceStore {
  const db = new DatabaseSync(join(folder, "invoices.db"), { returnArrays: true });
  db.exec(`
    PRAGMA journal_mode = WAL;
    PRAGMA cache_size = -262144;
    CREATE TABLE IF NOT EXISTS invoices (key TEXT PRIMARY KEY, tenant TEXT, at INTEGER, status TEXT, cents INTEGER, customer TEXT, json TEXT);
    CREATE INDEX IF NOT EXISTS issued ON invoices (tenant, at${isCovering ? ", status, cents, customer, key" : ""})`);
  const insert = db.prepare("INSERT INTO invoices VALUES (?, ?, ?, ?, ?, ?, ?)");
  const pageOf = (sql: string, resultOf: (rows: unknown[][]) => unknown = (rows) => rows) => {
    const select = db.prepare(sql);
    // The cast is safe: the database returns its rows as arrays.
    return async (tenant: string) => resultOf(select.all(tenant) as unknown as unknown[][]);
  };
  const listOf = (clauses: string) =>
    pageOf(`SELECT key, json FROM invoices ${clauses}`, (rows) =>
      rows.map(([key, json]) => [key, JSON.parse(String(json)).cents]),
    );
  const ofLastYear = `FROM invoices WHERE tenant = ? AND at >= ${LAST_YEAR_MS}`;
  return {
    pages: {
      months: pageOf(
        "SELECT strftime('%Y-%m', at / 1000, 'unixepoch'), sum(cents) FROM invoices WHERE tenant = ? GROUP BY 1 ORDER BY 1",
      ),
      debts: pageOf(
        "SELECT customer, sum(cents) FROM invoices WHERE tenant = ? AND status IN ('open', 'late') GROUP BY 1 ORDER BY 1",
      ),
      large: pageOf(`SELECT count(*) ${ofLastYear} AND cents >= ${LARGE_CENTS}`, (rows) => rows[0]?.[0]),
      // The inner query lets the covering index choose the rows, so that only those are read.
      smallest: listOf(
        `WHERE key IN (SELECT key ${ofLastYear} ORDER BY cents, key LIMIT ${PAGE_LENGTH}) ORDER BY cents, key`,
      ),
      late: listOf(`WHERE tenant = ? AND status = 'late' ORDER BY at LIMIT ${PAGE_LENGTH}`),
      hundredth: listOf(`WHERE tenant = ? ORDER BY at LIMIT ${PAGE_LENGTH} OFFSET ${OFFSET}`),
    },
    async batch(invoices) {
      db.exec("BEGIN");
      for (const { key, value } of invoices) {
        const { tenant, at, status, cents, customer } = value;
        insert.run(key, tenant, at.getTime(), status, cents, customer, JSON.stringify(value));
      }
      db.exec("COMMIT");
    },
    close: async () => db.close(),
  };
}
