/* The ways to the items of a collection: by its handle, within a program's transaction, and in a snapshot. */
import type {
  ReadAccess,
  Reads,
  Runner,
  Store,
  Subject,
  WriteAccess,
  Writes as ItemWrites,
} from "@holdfast/collection/internal";
import { Mutex } from "@holdfast/environment";
import {
  type Dataset,
  EncodedDataset,
  type EncodedReads,
  holdCaches,
  isAtRest,
  takeMoment,
} from "@holdfast/item-store/internal";
import { optionalToAwait } from "../calls/call-errors.ts";
import type { Items } from "../items.ts";
import type { LaterWork } from "../later-work.ts";
import { rangeOf } from "../options.ts";
import { transactWithin } from "../transaction.ts";
import type { ItemsParts, Joining } from "../transaction-types.ts";
import { Writes } from "../writes.ts";
import { type CollectionCalls, WRITES } from "./calls.ts";

/** An open collection. Its items are bytes, and their handle has no checks of its own. */
export interface CollectionParts {
  readonly subject: Subject;
  readonly parts: ItemsParts<Uint8Array>;
  readonly items: Items<Uint8Array>;
  readonly calls: CollectionCalls;
}

/** A write reads before it writes. So within one run of a transaction, the calls on collections take turns, and need not be awaited. */
const turnsOfRuns: WeakMap<LaterWork, Mutex> = new WeakMap();

/** The call order knows only the keys of records. So a query waits for all earlier writes of its thread, and delays no later one. */
export function handleAccess({ subject, parts, items, calls }: CollectionParts): Store & WriteAccess {
  const { scope, dataset, line, encoding } = parts;
  const writes = new Writes(parts);
  const afterWrites = <R>(
    work: (present: Dataset) => Promise<R>,
    signal: AbortSignal | undefined,
  ): Promise<R> => scope.call(() => line.afterWrites(() => dataset.repeat(work, signal), signal));
  return {
    ...subject,
    call: (name, options, work) => calls.plain(name, options, work),
    confine: (work) => calls.bodies.confine(work),
    direct: (body) => body(items),
    loosely: (body, { signal } = {}) =>
      afterWrites((present) => body(readsOf(new EncodedDataset(present, encoding))), signal),
    read: (body, { signal } = {}) =>
      afterWrites((present) => {
        const view = new EncodedDataset(present, encoding);
        return isAtRest(present)
          ? body(readsOf(view))
          : view.transaction((part) => body(readsOf(part)), signal);
      }, signal),
    async takeMoment({ signal }) {
      const { read, release } = await afterWrites((present) => takeMoment(present, encoding, signal), signal);
      return {
        read: (body) => scope.call(() => read((part) => body(readsOf(part))).finally(dataset.hold())),
        release,
      };
    },
    write: (body, { keys, kind, sizeBytes, signal }) =>
      writes.update(keys, body, {
        sizeBytes,
        signal,
        isDeletion: kind === "delete",
        isQuick: kind !== "slow",
      }),
    holdCaches: () => dataset.now && holdCaches(dataset.now.value),
    transact: (body, options) => items.transaction(body, options),
  };
}

/** A way for the work that writes wait for. It takes no place in the call order, where it would wait for them. */
export function unorderedStore({ subject, parts }: CollectionParts): Store {
  const transact: Store["transact"] = (body, { signal } = {}) =>
    parts.scope.call(() => transactWithin(parts, (within) => body(within(parts)), { signal }));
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

/** A write that fails ends the transaction, also if the program catches its error, because it may be half done. */
export function joinedAccess(
  { subject, calls }: Pick<CollectionParts, "subject" | "calls">,
  items: ItemWrites,
  later: LaterWork,
): WriteAccess {
  const turns = turnsOfRuns.get(later) ?? new Mutex();
  turnsOfRuns.set(later, turns);
  const inTurn = <R>(body: (transaction: typeof items) => Promise<R>): Promise<R> =>
    turns.run(() => body(items));
  return {
    ...subject,
    attempt: later,
    call(name, options, work) {
      if (!WRITES.has(name)) return calls.checked(name, options, work);
      later.checkOpen();
      const written = optionalToAwait(calls.checked(name, options, work));
      later.addBegun(written);
      return written;
    },
    confine: (work) => calls.bodies.confine(work),
    direct: inTurn,
    loosely: inTurn,
    read: inTurn,
    write: inTurn,
  };
}

export function snapshotAccess({ subject, items, calls }: CollectionParts, snapshot: string): ReadAccess {
  const past = items.at(snapshot);
  const reads: Reads = {
    get: (key, options) => past.get(key, options),
    scan: (range) => past.scan(range),
    count: (range) => past.count(range),
    async lifetime(key, options) {
      const [item] = await past.page({ ...options, from: key, to: key, limit: 1 });
      const expiresAtMs = item?.expiresAtMs;
      if (expiresAtMs === undefined) return item && { ephemeral: false };
      return { expiresMs: Math.max(0, expiresAtMs - subject.wallMs()), expiresAtMs, ephemeral: false };
    },
  };
  return fixedAccess({ subject, calls }, reads);
}

/** A way to items that do not change. */
export function fixedAccess(
  { subject, calls }: Pick<CollectionParts, "subject" | "calls">,
  reads: Reads,
): ReadAccess {
  const read: Runner<Reads> = (body) => body(reads);
  return {
    ...subject,
    call: (name, options, work) => calls.checked(name, options, work),
    direct: read,
    loosely: read,
    read,
    takeMoment: async () => ({ read, release: () => {} }),
  };
}

function readsOf(view: Pick<EncodedReads<Uint8Array>, keyof Reads>): Reads {
  return {
    get: (key) => view.get(key),
    lifetime: (key) => view.lifetime(key),
    scan: (range) => view.scan(rangeOf(range)),
    count: (range) => view.count(rangeOf(range)),
  };
}
