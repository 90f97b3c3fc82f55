/* Adds and removes jobs within the transaction of a user. The changes travel with its commit. */
import { leastWriteBytes } from "@holdfast/item-store/internal";
import { type Change, EnclosedChanges, HEAD_KEY, indexQueue } from "@holdfast/job-queue/internal";
import type { LaterWork } from "../transactions/later-work.ts";
import type { ItemsParts, Joining, Transaction } from "../transactions/transaction-types.ts";
import { keysOfChange } from "./job-keys.ts";
import { askOf } from "./requests.ts";
import { itemsWithinCall } from "./within-call.ts";

/** A queue that has joined a transaction. */
export interface JoinedQueue {
  readonly joining: Joining;
  readonly transaction: Transaction<string>;
  readonly parts: ItemsParts<string>;
}

/** The record of a job is padded to at least this size. */
const RECORD_BYTES_MIN = 300;

/** All handles of one queue share their changes within one attempt of a transaction. */
const changesOfRuns: WeakMap<LaterWork, Map<bigint, EnclosedChanges>> = new WeakMap();

/** Applies a change, which takes effect if the transaction commits. Resolves with false if it changes nothing. */
export function changeWithin({ joining, transaction, parts }: JoinedQueue, change: Change): Promise<boolean> {
  const { later } = joining;
  const changes = changesOfRuns
    .getOrInsertComputed(later, () => new Map())
    .getOrInsertComputed(
      parts.identity.id,
      () =>
        new EnclosedChanges({
          nowMs: parts.scope.shared.wallMs(),
          read: (keys) => transaction.getMany(keys),
          peek: (keys) => itemsWithinCall(parts).getMany(keys),
          index: () => indexQueue(askOf(parts)),
        }),
    );
  // Records of jobs are written only at the commit, too late to stop a body that adds far too many.
  const sizeBytes = "add" in change ? RECORD_BYTES_MIN + leastWriteBytes({ value: change.add.text }) : 0;
  later.checkOpen();
  later.waiting.add(sizeBytes);
  const begin = async (): Promise<boolean> => {
    later.waiting.check();
    const { isMade, request } = await changes.forecast(change);
    if (!isMade) later.waiting.remove(sizeBytes);
    if (request !== undefined) joining.enclose(parts, keysOfChange(change), { key: HEAD_KEY, request });
    return isMade;
  };
  return later.add(begin, async () => {});
}
