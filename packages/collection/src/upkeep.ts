/* Writes records together with their entries. Every change of a record passes through here. */
import type { Bytes } from "@holdfast/item-store";
import { checkArrays } from "./array-paths.ts";
import { checkKept, type Declaration } from "./declaration.ts";
import { type Index, readIndexes } from "./definitions.ts";
import { entryOf, IndexWriter, type StoredRecord } from "./entries.ts";
import { decodeRecord, RECORDS } from "./layout.ts";
import { noteReplaced } from "./open-scans.ts";
import type { Reads, Subject, Writes } from "./ports.ts";
import type { Packed } from "./schema/packer.ts";
import type { PutRecordOptions } from "./types.ts";

/** A checked change. Without a record it is a deletion. */
export interface Change extends PutRecordOptions {
  readonly key: string;
  readonly record?: { readonly bytes: Bytes; readonly value: unknown } | undefined;
}

interface Transition {
  readonly before: StoredRecord | undefined;
  readonly after: StoredRecord | undefined;
}

/**
 * Applies changes, of which the last one for each key counts. After an error the transaction must not commit.
 *
 * @throws {@link NotIndexableError}, {@link NotUniqueError}, {@link IndexError}
 */
export async function applyChanges(
  subject: Subject,
  items: Writes,
  changes: readonly Change[],
  declaration?: Declaration,
): Promise<void> {
  const indexes = await readIndexes(items);
  if (declaration !== undefined) checkKept(subject, indexes, declaration);
  const latest = new Map(changes.map((change) => [change.key, change]));
  const transitions = await Promise.all(
    Array.from(latest.values(), (change) => writeRecord(subject, items, change)),
  );
  for (const index of indexes) {
    const writer = new IndexWriter(subject, items, index);
    for (const { before, after } of transitions)
      if (after !== undefined) checkArrays(subject, index, after, before);
    const moved = transitions.filter((transition) => !keepsEntry(index, transition));
    // All old entries go first, so that the records of one batch can swap unique values.
    for (const { before } of moved) if (before !== undefined) await writer.remove(before);
    for (const { after } of moved) if (after !== undefined) await writer.add(after);
  }
}

/** A record with its bytes and its end. */
export async function readRecord(
  subject: Subject,
  items: Reads,
  key: string,
): Promise<(StoredRecord & Packed) | undefined> {
  const bytes = await items.get(RECORDS + key);
  const lifetime = bytes && (await items.lifetime(RECORDS + key));
  if (bytes === undefined || lifetime === undefined) return undefined;
  return { key, bytes, value: decodeRecord(subject, key, bytes), expiresAtMs: lifetime.expiresAtMs };
}

async function writeRecord(subject: Subject, items: Writes, change: Change): Promise<Transition> {
  const { key, record, keepLifetime } = change;
  const before = await readRecord(subject, items, key);
  if (before !== undefined) noteReplaced(subject, key, before.bytes);
  if (record === undefined) {
    items.delete(RECORDS + key);
    return { before, after: undefined };
  }
  const expiresAtMs =
    keepLifetime === true && before !== undefined ? before.expiresAtMs : endOf(subject, change);
  items.put(RECORDS + key, record.bytes, expiresAtMs === undefined ? undefined : { expiresAtMs });
  return { before, after: { key, value: record.value, expiresAtMs } };
}

function endOf(subject: Subject, { expiresMs, expiresAtMs }: Change): number | undefined {
  if (expiresMs !== undefined) return Math.ceil(subject.wallMs() + expiresMs);
  return expiresAtMs === undefined ? undefined : Math.ceil(Number(expiresAtMs));
}

/** An unchanged entry needs no write. If it does not exist yet, the build has still to reach its record. */
function keepsEntry(index: Index, { before, after }: Transition): boolean {
  if (before === undefined || after === undefined) return false;
  return before.expiresAtMs === after.expiresAtMs && entryOf(index, before) === entryOf(index, after);
}
