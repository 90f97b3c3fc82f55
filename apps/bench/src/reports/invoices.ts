/* The records of the suite. Each follows from its number, so all stores get the same ones. */
import { hash } from "node:crypto";

/** A record of about 350 bytes. */
export interface Invoice {
  readonly tenant: string;
  readonly customer: string;
  readonly status: "paid" | "open" | "late";
  readonly at: Date;
  readonly cents: number;
  readonly lines: readonly {
    readonly sku: string;
    readonly text: string;
    readonly count: number;
    readonly cents: number;
  }[];
}

/** An invoice with its key. */
export interface KeyedInvoice {
  readonly key: string;
  readonly value: Invoice;
}

/** How many invoices there are, and among how many tenants they are divided. */
export interface Ledger {
  readonly count: number;
  readonly tenantsCount: number;
}

/** The start of the second of the two years over which the invoices spread. */
export const LAST_YEAR_MS: number = Date.UTC(2026, 0, 1);

const [START_MS, END_MS] = [Date.UTC(2025, 0, 1), Date.UTC(2027, 0, 1)];

/** Keys are random, and no two invoices have the same time. A tenant has 256 customers, and one invoice in five is open, and one is late. */
export function invoiceOf(number: number, ledger: Ledger): KeyedInvoice {
  const random = hash("sha256", `invoice ${number}`, "buffer");
  const share = random.readUInt16BE(9) % 5;
  return {
    key: random.toString("hex", 0, 8),
    value: {
      tenant: tenantOf(number, ledger),
      customer: `c${random.toString("hex", 8, 9)}`,
      status: share === 0 ? "late" : share === 1 ? "open" : "paid",
      at: new Date(START_MS + Math.floor((number / ledger.count) * (END_MS - START_MS))),
      cents: random.readUInt16BE(11),
      lines: [1, 2, 3].map((count) => ({
        sku: random.toString("hex", 10 + 3 * count, 13 + 3 * count),
        text: `Delivery of parcel no. ${count}`,
        count,
        cents: 990 * count,
      })),
    },
  };
}

/** The tenants take turns. */
export function tenantOf(number: number, { tenantsCount }: Ledger): string {
  return `t${number % tenantsCount}`;
}
