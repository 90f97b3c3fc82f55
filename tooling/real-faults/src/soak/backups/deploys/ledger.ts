/* The model of all databases at one address. Each piece of work ends with a receipt: a key that is written once and never deleted. */
import { isDeepStrictEqual } from "node:util";
import type { Facts } from "../continuous/writes.ts";

export class Ledger {
  /** Each state that some database has had. */
  readonly states: Facts[] = [];
  /** The receipts that a resolved flush has covered. */
  readonly confirmed: Set<string> = new Set();

  newReceipt(machine: string): string {
    return `shop-receipt-${machine}-${this.states.length}`;
  }

  /** @throws Error unless `found` is a state of one database, and has these receipts. */
  check(found: Facts, receipts: readonly string[]): void {
    const lost = missingFrom(found, receipts);
    if (lost.length > 0) throw new Error(`the restore lacks ${lost.join(", ")}`);
    if (!this.states.some((state) => isDeepStrictEqual(state, found)))
      throw new Error(`no database has had the restored state: ${[...found.keys()].join(", ")}`);
  }
}

export function missingFrom(found: Facts, receipts: readonly string[]): readonly string[] {
  return receipts.filter((receipt) => !found.has(`main ${receipt}`));
}
