/*
 * A pass over all records, for a build or a migration.
 *
 * Each step is one short transaction that also stores the position. So each record is processed once, writers wait only
 * briefly, and any process can resume after a kill. A process that sees another one advance the position waits, and
 * takes over when the position stops moving.
 */
import { hasCode, KIB, type MaybePromise, MIB, type SignalOptions } from "@holdfast/environment/internal";
import { monotonicMs, setTimeout } from "@holdfast/environment/real-time";
import { SHIPPED_BYTES_MAX } from "@holdfast/item-store/internal";
import type { IndexEntry } from "./index-entries.ts";
import { recordKeyOf, RECORDS } from "./layout.ts";
import type { CollectionStore, Writes } from "./ports.ts";

/**
 * Each transaction of a pass over all records ends at the first of these limits. The server executes a transaction of
 * this size without a hand-over of locks.
 */
const STEP = { count: 2000, readBytes: MIB, shippedBytes: SHIPPED_BYTES_MAX - 64 * KIB, ms: 100 } as const;

/**
 * In a pass over all records, a transaction without a conflict lets the next one take up to this many times as many
 * records.
 */
const GROWTH = 1.5;
const FIRST_COUNT = 16;

/** The overhead in a commit of each item that is read or written, beside its key and value. */
const ITEM_BYTES = 32;

/** How long this process waits for another process's next step before it takes over. */
const PATIENCE_MS = 300;

/**
 * How far an index build or a migration has come in its pass over all records. It is stored, so any process can resume.
 */
export interface Position {
  /** The item key of the last processed record. */
  readonly after?: string | undefined;
  readonly doneCount: number;
  readonly isDone?: boolean;
}

/** A record as an index build or a migration visits it. */
export interface PassedRecord {
  readonly key: string;
  readonly bytes: Uint8Array;
  readonly expiresAtMs: number | undefined;
}

/** What one step does, in its transaction. */
export interface PassStep {
  /**
   * Collects the work for one record, which `write` does later. Returns about how many bytes that adds to the commit, which
   * has only a hash of the records that were read.
   */
  visit(record: PassedRecord): MaybePromise<number>;
  /** Writes what `visit` has collected for this transaction's records, and the position after them. */
  write(reached: Position): Promise<void>;
}

export interface Pass extends SignalOptions {
  /** Reads the stored position, and prepares the next step. There is none if the pass has ended, or is not needed any more. */
  stepIn(items: Writes): Promise<{ readonly position: Position; readonly step?: PassStep | undefined }>;
  report(doneCount: number): void;
}

interface Outcome {
  readonly position: Position;
  /**
   * The most records for the next transaction of this build or migration, estimated from the size of the last one.
   * Absent if this process has not advanced the stored position.
   */
  readonly nextLimit?: number;
  readonly shippedBytes?: number;
}

/**
 * An estimate of the bytes that an index entry adds to the transaction that is sent to the server. An entry that is
 * checked for a duplicate is also read, and so counts twice.
 */
export function shippedBytesOf(
  { index, entry, key, included = "" }: IndexEntry,
  isRead: boolean = index.unique,
): number {
  return (isRead ? 2 : 1) * (2 * ITEM_BYTES + entry.length) + included.length + key.length;
}

/**
 * Runs an index build or a migration over all records, in many short transactions. Resolves with the number of records,
 * once this process or another one has finished.
 */
export function runPass(store: CollectionStore, pass: Pass): Promise<number> {
  const release = store.holdCaches?.();
  return runSteps(store, pass).finally(release);
}

async function runSteps(store: CollectionStore, pass: Pass): Promise<number> {
  const { signal } = pass;
  let known: Position | undefined;
  let [limit, runsCount]: [number, number] = [FIRST_COUNT, 0];
  const attempt = async (items: Writes): Promise<Outcome> => {
    // Each retry of this transaction after a conflict takes a quarter as many records, because a retry may block the
    // writers that it conflicted with.
    if ((runsCount += 1) > 1) limit = Math.ceil(limit / 4);
    const { position, step } = await pass.stepIn(items);
    if (step === undefined) return { position: { ...position, isDone: true } };
    if (known !== undefined && known.after !== position.after) return { position };
    const outcome = await advance(items, { step, position, limit });
    await step.write(outcome.position);
    return outcome;
  };
  for (;;) {
    const outcome = await store.transact(attempt, { signal }).catch((error: unknown) => {
      if (
        limit > 1 &&
        hasCode(
          error,
          "ERR_HOLDFAST_CONFLICT",
          "ERR_HOLDFAST_TRANSACTION_TOO_LARGE",
          "ERR_HOLDFAST_CLIENT_LIMIT",
        )
      )
        return undefined;
      throw error;
    });
    if (outcome === undefined) limit = Math.ceil(limit / 8);
    else if (runsCount === 1) limit = outcome.nextLimit ?? limit;
    runsCount = 0;
    if (outcome === undefined) continue;
    known = outcome.position;
    const isOwn = outcome.nextLimit !== undefined;
    if (isOwn || known.isDone !== true) pass.report(known.doneCount);
    if (known.isDone === true) return known.doneCount;
    if (isOwn) await store.afterStep?.(outcome.shippedBytes ?? 0, { signal });
    else await new Promise<void>((resolve) => void setTimeout(resolve, PATIENCE_MS));
  }
}

async function advance(
  items: Writes,
  { step, position, limit }: { readonly step: PassStep; readonly position: Position; readonly limit: number },
): Promise<Outcome> {
  const beganMs = monotonicMs();
  let [count, readBytes, shippedBytes] = [0, 0, 0];
  for await (const item of items.scan({ prefix: RECORDS, after: position.after, limit })) {
    const { value: bytes, expiresAtMs } = item;
    const added = step.visit({ key: recordKeyOf(item.key), bytes, expiresAtMs });
    shippedBytes += ITEM_BYTES + (typeof added === "number" ? added : await added);
    [count, readBytes] = [count + 1, readBytes + bytes.length];
    const usedShare = Math.max(
      count / STEP.count,
      readBytes / STEP.readBytes,
      shippedBytes / STEP.shippedBytes,
      (monotonicMs() - beganMs) / STEP.ms,
    );
    if (count < limit && usedShare < 1) continue;
    const nextLimit = Math.ceil(count * Math.min(GROWTH, 1 / usedShare));
    return { position: { after: item.key, doneCount: position.doneCount + count }, nextLimit, shippedBytes };
  }
  return { position: { doneCount: position.doneCount + count, isDone: true }, nextLimit: limit };
}
