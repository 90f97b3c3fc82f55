/*
 * Runs the body of a transaction in a client. The member reads, validates and commits.
 *
 * If the session ends before a commit was sent, nothing has happened, and the body runs again through the next member.
 */
import { cancellable, type Clock, defer, invariant } from "@holdfast/environment/internal";
import { LONG_VALUE_BYTES_MAX, type PartPort } from "@holdfast/item-store/internal";
import { partOf, type TransactionPart, UNGUARDED } from "@holdfast/datasets/internal";
import { beginTransaction } from "../calls/transaction-calls.ts";
import { SessionEndedError } from "../errors.ts";
import type { DatasetName } from "../messages/item-messages.ts";
import type { Connection } from "./connection.ts";
import { remotePart } from "./remote-part.ts";
import { TransactionRun } from "./transaction-run.ts";
import type { Caller, Opened } from "../calls/caller.ts";

type Body<T> = (partIn: (dataset: DatasetName) => PartPort) => Promise<T>;

/** Runs `body` until its reads hold at the commit. */
export function transact<T>(
  { calls, transactions }: Connection,
  body: Body<T>,
  signal: AbortSignal | undefined,
): Promise<T> {
  const cancellableBody: Body<T> = (partIn) => cancellable(body(partIn), signal, "the transaction");
  return transactions.run(async () => {
    for (;;) {
      const { link, handle } = await calls.open(beginTransaction, {}, { signal });
      using _ = defer(() => link.drop(handle));
      try {
        return await repeat(cancellableBody, () => new TransactionRun(calls, handle, { link, signal }));
      } catch (error) {
        if (!(error instanceof SessionEndedError && link.state === "ended")) throw error;
      }
    }
  }, signal);
}

/**
 * Runs a transaction through any caller. It fails if the session ends. The length of values is checked by the member,
 * which accepts long ones if it serves a folder.
 */
export async function transactThrough<T>(
  caller: Pick<Caller, "call">,
  clock: Clock,
  run: (partIn: (dataset: DatasetName) => TransactionPart) => Promise<T>,
): Promise<T> {
  const left: { opened?: Opened } = {};
  await caller.call(beginTransaction, {}, { onOpened: (opened) => (left.opened = opened) });
  const within = left.opened;
  invariant(within !== undefined, "a caller tells what a call has opened");
  const ask: Caller["call"] = (call, request) => caller.call(call, request, { within });
  const begin = (): TransactionRun => new TransactionRun({ ask, clock }, within.handle, {});
  const body: Body<T> = (partIn) => run((dataset) => partOf({ port: partIn(dataset), guard: UNGUARDED }));
  return await repeat(body, begin, LONG_VALUE_BYTES_MAX).finally(within.close);
}

/** Runs the body until it commits. The member limits the number of attempts. */
async function repeat<T>(body: Body<T>, begin: () => TransactionRun, valueBytesMax?: number): Promise<T> {
  for (;;) {
    const run = begin();
    let result: T;
    try {
      result = await body((dataset) => remotePart(run, dataset, valueBytesMax));
    } catch (error) {
      // The body's error is thrown only if its reads were consistent. Otherwise the body runs again.
      if (await run.confirm()) throw error;
      continue;
    }
    if (await run.commit()) return result;
  }
}
