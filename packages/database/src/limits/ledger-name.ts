/* A ledger is a child of its dataset, so renames, backups and recursive replication include it. */

const SUFFIX = "/holdfast.limit";

/** The name of a dataset's ledger. */
export function ledgerNameOf(name: string): string {
  return name + SUFFIX;
}

/** True for the name of a ledger. */
export function isLedgerName(name: string): boolean {
  return name.endsWith(SUFFIX);
}
