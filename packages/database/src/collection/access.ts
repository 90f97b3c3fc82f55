/* How a database accesses the items of a collection: through its handle, within a program's transaction, and in a snapshot. */
import type {
  BodyRunner,
  CollectionStore,
  QueryReads,
  ReadAccess,
  Reads,
  Subject,
  WriteAccess,
  Writes as ItemWrites,
} from "@holdfast/collection";
import { checkLive, Mutex, type MaybePromise } from "@holdfast/environment/internal";
import type { DatasetPort, TransactionPort } from "@holdfast/item-store/internal";
import {
  type DatasetReadView,
  keyCallsOf,
  MemberItems,
  type PresentItems,
  readPresent,
  takeReadView,
} from "@holdfast/datasets/internal";
import { optionalRead } from "@holdfast/mistakes";
import { optionalToAwait } from "../calls/call-errors.ts";
import { withinCall } from "../calls/within-call.ts";
import { Items } from "../items/items.ts";
import { storeRangeOf } from "../items/key-bounds.ts";
import type { LaterWork } from "../transactions/later-work.ts";
import { lastingSnapshot, PastItems } from "../items/past.ts";
import { ANY_KEYS, Runner } from "../calls/runner.ts";
import { transactWithin } from "../transactions/transaction.ts";
import type { ItemsParts, Joining } from "../transactions/transaction-types.ts";
import { Writes } from "../items/writes.ts";
import { itemOf, lifetimeByPage, readsOver } from "./called-store.ts";
import { type Boundary, innerCalls, plainCalls, WRITES } from "./calls.ts";

/** An open collection. Its items are bytes, and their handle has no checks of its own. */
export interface CollectionParts extends Boundary {
  readonly subject: Subject;
  readonly parts: ItemsParts<Uint8Array>;
}

/**
 * One mutex for each run of a transaction. A write to a collection reads before it writes, so the calls are serialized.
 * The program then need not await them.
 */
const mutexesOfRuns: WeakMap<LaterWork, Mutex> = new WeakMap();

/**
 * The access of a collection's handle. The call order knows only the keys of records, and not those of index entries. So
 * a query waits for all earlier writes of its thread, and delays no later one.
 */
export function handleAccess(collection: CollectionParts): CollectionStore & WriteAccess {
  const { subject, parts, checks } = collection;
  const items = new Items(subject.name, parts);
  const { scope, dataset } = parts;
  const [runner, writes] = [new Runner(parts), new Writes(parts)];
  let steps: ReadAccess | undefined;
  return {
    ...subject,
    call: plainCalls(collection),
    confine: (work) => checks.bodies.confine(work),
    direct: (body) => body(items),
    query: (body, { signal }) =>
      runner.read(
        ANY_KEYS,
        (port) => {
          checkLive(signal, "the query");
          return readPresent(
            port,
            (now) => body(queryReadsOf(now)),
            () => readTogether(port, body, signal),
          );
        },
        signal,
      ),
    loosely: async (body, { signal } = {}) =>
      await runner.read(ANY_KEYS, (port) => body(readsOfPort(port)), signal),
    read: async (body, { signal } = {}) =>
      await runner.read(ANY_KEYS, (port) => readTogether(port, body, signal), signal),
    async takeReadView({ signal }) {
      const [readView, present] = await runner.read(
        ANY_KEYS,
        async (port) => [await takeReadView(port, signal), port] as const,
        signal,
      );
      const read: BodyRunner<Reads> = async (body) =>
        await (readView?.read(async (within) => await body(readsOfView(readView, within))) ??
          body(readsOfPort(present)));
      return {
        read: (body) => scope.call(() => read(body).finally(dataset.hold())),
        release: () => readView?.release(),
      };
    },
    asOneCall: (work) =>
      scope.call(() => work((steps ??= handleAccess({ ...collection, parts: withinCall(parts) })))),
    write: (body, { keys, kind, sizeBytes, signal }) =>
      writes.update(keys, body, {
        sizeBytes,
        signal,
        isDeletion: kind === "delete",
        isQuick: kind !== "slow",
      }),
    inSteps: (work, { prefix, signal }) =>
      writes.alone({ prefix }, () => work(unorderedStore(collection).transact), signal),
    holdCaches: () => dataset.now && dataset.now.value.holdCaches(),
    async afterStep(sizeBytes, { signal }) {
      const { now } = dataset;
      if (now !== undefined) scope.shared.growth?.wrote(now.membership.volume, sizeBytes);
      await dataset.repeat((present) => present.awaitMerges(signal), signal);
    },
    transact: (body, options) => items.transaction(body, options),
  };
}

/**
 * Access for work that pending writes wait for, such as building a missing index. It bypasses the call order, where it
 * would deadlock with those writes. `close` waits for the writes, and so for this work too.
 */
export function unorderedStore({ subject, parts }: CollectionParts): CollectionStore {
  const transact: CollectionStore["transact"] = (body, { signal } = {}) =>
    transactWithin(parts, (within) => body(within(parts)), { signal });
  return { ...subject, read: transact, transact };
}

export function transactionAccess(
  collection: CollectionParts,
  joining: Joining,
  handle: object,
): WriteAccess {
  const items = joining.in(collection.parts, handle);
  joining.afterWrites(collection.parts);
  return joinedAccess(collection, items, joining.later);
}

/**
 * The access to a collection from within a program's transaction. A write that fails also fails the transaction, even
 * if the program catches its error, because it may be half done.
 */
export function joinedAccess(
  { subject, checks }: Pick<CollectionParts, "subject" | "checks">,
  items: ItemWrites,
  later: LaterWork,
): WriteAccess {
  const mutex = mutexesOfRuns.getOrInsertComputed(later, () => new Mutex());
  const checked = innerCalls(checks);
  const serialized = <R>(body: (transaction: typeof items) => MaybePromise<R>): Promise<R> =>
    mutex.run(async () => await body(items));
  return {
    ...subject,
    attempt: {
      run: later,
      waiting: later.waiting,
      atEnd: (check) => later.addEnding(() => serialized(check)),
    },
    call(name, options, work) {
      if (!WRITES.has(name)) return optionalRead(checked(name, options, work));
      return later.begin(() => optionalToAwait(checked(name, options, work)));
    },
    confine: (work) => checks.bodies.confine(work),
    direct: serialized,
    loosely: serialized,
    read: serialized,
    write: serialized,
    inSteps: (work) => serialized(() => work(async (body) => await body(items))),
  };
}

export function snapshotAccess({ subject, parts, checks }: CollectionParts, name: string): ReadAccess {
  const snapshot = lastingSnapshot(parts, name);
  const [reads, steps] = [
    readsOfPast(subject, new PastItems(parts, snapshot)),
    readsOfPast(subject, new PastItems(withinCall(parts), snapshot)),
  ];
  const access = fixedAccess({ subject, checks }, (body) => parts.scope.call(async () => await body(steps)));
  // `direct` serves scans of a snapshot's records, which go on after their call has returned. So it uses the reads that
  // `close` counts one by one as running calls.
  return {
    ...access,
    direct: (body) => body(reads),
    asOneCall: (work) =>
      parts.scope.call(() => work(fixedAccess({ subject, checks }, async (body) => await body(steps)))),
  };
}

function readsOfPast(subject: Subject, past: PastItems<Uint8Array>): Reads {
  return {
    get: (key, options) => past.get(key, options),
    getMany: (keys, options) => past.getMany(keys, options),
    page: (range) => past.page(range),
    scan: (range) => past.scan(range),
    count: (range) => past.count(range),
    lifetime: (key, options) => lifetimeByPage(past, subject, { ...options, key }),
  };
}

/** Access to items that do not change, as in a snapshot. */
export function fixedAccess(
  { subject, checks }: Pick<CollectionParts, "subject" | "checks">,
  read: BodyRunner<Reads>,
): ReadAccess {
  return {
    ...subject,
    call: innerCalls(checks),
    direct: read,
    loosely: read,
    read,
    takeReadView: async () => ({ read, release: () => {} }),
  };
}

function queryReadsOf(items: PresentItems): QueryReads {
  return {
    get: (key) => items.get(key),
    getMany: (keys) => items.getMany(keys),
    page: (range) => items.page(storeRangeOf(range)).map(itemOf),
  };
}

/**
 * Runs the reads in a transaction, so that they are consistent. A volume without members needs no transaction, because
 * it does not change.
 */
async function readTogether<R>(
  dataset: DatasetPort,
  body: (items: Reads) => MaybePromise<R>,
  signal: AbortSignal | undefined,
): Promise<R> {
  if (dataset.live === undefined) return await body(readsOfPort(dataset));
  return await new MemberItems(dataset).transaction(
    async (part) => await body(readsOver(keyCallsOf(part))),
    signal,
  );
}

function readsOfView({ getMany, rows }: DatasetReadView, within: TransactionPort): Reads {
  return {
    ...readsOver(keyCallsOf(within)),
    getMany,
    rows: (range, isPassing) => rows(storeRangeOf(range), isPassing),
  };
}

function readsOfPort(port: DatasetPort): Reads {
  return readsOver(keyCallsOf(new MemberItems(port)));
}
