/* Adds and removes jobs within the transaction of a user. It runs the code that the server runs for that, on the items of that transaction. */
import { leastWriteBytes, procedureItemsOf, type ProcedureItems } from "@holdfast/item-store/internal";
import { type Change, Changes, indexQueue, lacksIndex } from "@holdfast/job-queue/internal";
import type { LaterWork } from "../transactions/later-work.ts";
import type { DatasetParts, Transaction } from "../transactions/transaction-types.ts";
import { askOf } from "./requests.ts";

interface Part {
  readonly items: ProcedureItems;
  readonly changes: Changes;
}

/** The record of a job is padded to at least this size. */
const RECORD_BYTES_MIN = 300;

/** All handles of one queue share their changes within one attempt of a transaction. */
const partsOfRuns: WeakMap<LaterWork, Map<bigint, Part>> = new WeakMap();

/** Applies a change, which takes effect if the transaction commits. Resolves with false if it changes nothing. */
export function changeWithin(
  {
    transaction,
    later,
    queue,
  }: { readonly transaction: Transaction<string>; readonly later: LaterWork; readonly queue: DatasetParts },
  change: Change,
): Promise<boolean> {
  const parts = partsOfRuns.getOrInsertComputed(later, () => new Map());
  const { items, changes } = parts.getOrInsertComputed(queue.identity.id, () =>
    partOf(transaction, queue.scope.shared.wallMs()),
  );
  // Records of jobs are written only after the body, too late to stop one that adds far too many.
  const sizeBytes = "add" in change ? RECORD_BYTES_MIN + leastWriteBytes({ value: change.add.text }) : 0;
  later.checkOpen();
  later.waiting.add(sizeBytes);
  const begin = async (): Promise<boolean> => {
    later.waiting.check();
    if (!(await lacksIndex(items, [change]))) {
      const isMade = await changes.make(change);
      if (!isMade) later.waiting.remove(sizeBytes);
      return isMade;
    }
    await indexQueue(askOf(queue));
    // The result does not matter: this attempt has read the old index state, so it will conflict. The retry finds the
    // index.
    return true;
  };
  return later.add(begin, () => changes.finish());
}

function partOf(transaction: Transaction<string>, nowMs: number): Part {
  // Only the user's own writes decide whether a full database takes the transaction.
  const items = procedureItemsOf(transaction, { nowMs, useReserve: () => {} });
  return { items, changes: new Changes(items) };
}
