/*
 * The scans by an index that are open in a transaction.
 *
 * Such a scan shows the records as they were when it began, but reads them lazily. So when the same transaction replaces
 * a record, it gives the old version to each open scan.
 */
import type { Subject } from "./ports.ts";

/** The old versions of the records that the transaction has replaced since one scan began. */
export interface OpenScan {
  readonly collection: string;
  /** The bytes of the replaced records, by key. */
  readonly replaced: Map<string, Uint8Array>;
  close(): void;
}

const scansOfAttempts: WeakMap<object, Set<OpenScan>> = new WeakMap();

export function openScan({ name: collection, attempt }: Subject): OpenScan {
  const run = attempt?.run ?? {};
  const scans = scansOfAttempts.getOrInsertComputed(run, () => new Set());
  const scan: OpenScan = { collection, replaced: new Map(), close: () => void scans.delete(scan) };
  scans.add(scan);
  return scan;
}

export function noteReplaced({ name, attempt }: Subject, key: string, bytes: Uint8Array): void {
  for (const { collection, replaced } of (attempt && scansOfAttempts.get(attempt.run)) ?? [])
    if (collection === name && !replaced.has(key)) replaced.set(key, bytes);
}
