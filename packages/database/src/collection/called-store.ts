/* The ports of a collection over the calls that clients and commands send to a member. It does not load the code of collections. */
import type { CollectionStore, Item, Reads, Subject, Writes } from "@holdfast/collection";
import { cancellable, checkLive, type SignalOptions } from "@holdfast/environment/internal";
import { type AnyDataset, decodeKey, type Snapshot, type TransactionPart } from "@holdfast/datasets/internal";
import {
  COLLECTION_DEFINITIONS,
  COLLECTION_EDITION,
  type Entry,
  type ItemLifetime,
} from "@holdfast/item-store/internal";
import { nodeClock } from "@holdfast/platform-node";
import { storeRangeOf } from "../items/key-bounds.ts";

/** The reads of a dataset or a snapshot, with keys and values in bytes. */
export interface ByteReads extends Pick<Snapshot, "get" | "getMany" | "scan" | "count"> {
  /** Reads an item's remaining lifetime. Absent for a snapshot, which has no such call. */
  readonly lifetime?: AnyDataset["lifetime"];
}

/**
 * A transaction sends its changes ahead after this many, so that no message exceeds the member's limit. One record may
 * cause 64 changes of index entries.
 */
const UNSENT_CHANGES_MAX = 4096;

/** The items that each call reads first. A transaction fetches them once, and together. */
export const HEADER: readonly string[] = [COLLECTION_DEFINITIONS, COLLECTION_EDITION];

export function subjectOf(name: string, format: Subject["format"]): Subject {
  return { name, format, wallMs: () => nodeClock.wallMs() };
}

export function storeOver(
  subject: Subject,
  inTransaction: <R>(body: (part: TransactionPart) => Promise<R>, options?: SignalOptions) => Promise<R>,
): CollectionStore {
  return {
    ...subject,
    read: (body, options) => inTransaction(async (part) => body(writesOver(part)), options),
    transact: (body, options) =>
      inTransaction(async (part) => {
        const items = writesOver(part);
        // The member refuses the writes of a transaction that has not read the definitions of the indexes.
        await items.get(COLLECTION_DEFINITIONS);
        return await body(items);
      }, options),
  };
}

export function readsOver(items: ByteReads): Reads {
  const reads: Reads = {
    get: (key, options) => items.get(key, options),
    getMany: (keys, options) => items.getMany(keys, options),
    lifetime: (key, options) =>
      items.lifetime?.(key, options) ?? lifetimeByPage(reads, nodeClock, { ...options, key }),
    count: (range) => items.count(storeRangeOf(range)),
    scan: (range) => withTextKeys(items.scan(storeRangeOf(range))),
    async page(range) {
      return await Array.fromAsync(items.scan(storeRangeOf(range)), (entry) => itemOf(entry));
    },
  };
  return reads;
}

/**
 * Wraps one attempt of a transaction as the reads and writes that a collection needs. Gets that begin together, such as
 * those of a page, are sent as one `getMany`.
 */
export function writesOver(part: TransactionPart): Writes {
  let keys: string[] = [];
  let values: ReturnType<TransactionPart["getMany"]> | undefined;
  const header = new Map<string, ReturnType<Reads["get"]>>();
  let changesCount = 0;
  const send = (): ReturnType<TransactionPart["getMany"]> => {
    const sent = keys;
    [keys, values] = [[], undefined];
    return part.getMany(sent);
  };
  const get = async (key: string): ReturnType<Reads["get"]> => {
    const at = keys.push(key) - 1;
    values ??= Promise.resolve().then(send);
    return (await values)[at];
  };
  const getKept = (key: string): ReturnType<Reads["get"]> => {
    if (!HEADER.includes(key)) return get(key);
    for (const own of HEADER) if (!header.has(own)) header.set(own, get(own));
    void Promise.allSettled(header.values());
    return header.get(key) ?? get(key);
  };
  const noteChange = (key: string): void => {
    header.delete(key);
    changesCount += 1;
    // A client buffers a transaction's changes until its next read. After every so many changes, a dummy read sends
    // them to the member. Its result is ignored: if the member refuses the changes, the commit fails.
    if (changesCount % UNSENT_CHANGES_MAX === 0)
      void Promise.allSettled([part.lifetime(COLLECTION_DEFINITIONS)]);
  };
  return {
    ...readsOver(part),
    async get(key, { signal } = {}) {
      checkLive(signal, "the read");
      return await cancellable(getKept(key), signal, "the read");
    },
    put(key, value, options) {
      part.put(key, value, options);
      noteChange(key);
    },
    delete(key) {
      part.delete(key);
      noteChange(key);
    },
  };
}

/** Reads an item's lifetime from a page of that one key, because a snapshot has no `lifetime` call. */
export async function lifetimeByPage(
  items: Pick<Reads, "page">,
  clock: Pick<Subject, "wallMs">,
  { key, signal }: SignalOptions & { readonly key: string },
): Promise<ItemLifetime | undefined> {
  const [item] = await items.page({ from: key, to: key, limit: 1, signal });
  const expiresAtMs = item?.expiresAtMs;
  if (expiresAtMs === undefined) return item && { ephemeral: false };
  return { expiresMs: Math.max(0, expiresAtMs - clock.wallMs()), expiresAtMs, ephemeral: false };
}

async function* withTextKeys(entries: AsyncIterable<Entry>): AsyncGenerator<Item, void, void> {
  for await (const entry of entries) yield itemOf(entry);
}

/** An entry with its key as text. */
export function itemOf(entry: Entry): Item {
  const { key, value, expiresAtMs } = entry;
  return expiresAtMs === undefined ? { key: decodeKey(key), value } : { ...entry, key: decodeKey(key) };
}
