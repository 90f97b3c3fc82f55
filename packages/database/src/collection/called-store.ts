/* The ports of a collection over the calls that clients and commands send to a member. It does not load the code of collections. */
import type { RecordRange } from "@holdfast/collection";
import type { Item, Reads, Runner, Store, Subject, Writes } from "@holdfast/collection/internal";
import { cancellable, checkLive } from "@holdfast/environment/internal";
import {
  COLLECTION_DEFINITIONS,
  type DatasetScanOptions,
  type Entry,
  type ItemLifetime,
  type TransactionPart,
} from "@holdfast/item-store/internal";
import { nodeClock } from "@holdfast/platform-node";
import { includedBounds } from "../key-bounds.ts";
import { STRUCTURED } from "../structured/codec.ts";

/** The reads of a dataset or a snapshot, with keys and values in bytes. */
export interface ByteReads extends Pick<TransactionPart, "get" | "scan" | "count"> {
  /** A snapshot lacks it. */
  readonly lifetime?: TransactionPart["lifetime"];
}

/** A record has up to 64 changes of entries, so a transaction sends its changes ahead, in messages that a member takes. */
const UNSENT_CHANGES_MAX = 4096;

export function subjectOf(name: string): Subject {
  return { name, codec: STRUCTURED, wallMs: () => nodeClock.wallMs() };
}

export function storeOver(subject: Subject, inTransaction: Runner<TransactionPart>): Store {
  return {
    ...subject,
    read: (body, options) => inTransaction((part) => body(writesOver(part)), options),
    transact: (body, options) =>
      inTransaction(async (part) => {
        const items = writesOver(part);
        // The member refuses the writes of a transaction that has not read them.
        await items.get(COLLECTION_DEFINITIONS);
        return await body(items);
      }, options),
  };
}

export function readsOver(items: ByteReads): Reads {
  return {
    get: (key, options) => items.get(key, options),
    lifetime: (key, options) =>
      items.lifetime?.(key, options) ?? lifetimeOf(items.scan(scanOf({ ...options, from: key, to: key }))),
    count: (range) => items.count(scanOf(range)),
    scan: (range) => withTextKeys(items.scan(scanOf(range))),
  };
}

/** The items in one run of a transaction. The gets that begin together, such as those of a page, share one call. */
export function writesOver(part: TransactionPart): Writes {
  let keys: string[] = [];
  let values: ReturnType<TransactionPart["getMany"]> | undefined;
  let definitions: ReturnType<Reads["get"]> | undefined;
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
  const noteChange = (key: string): void => {
    if (key === COLLECTION_DEFINITIONS) definitions = undefined;
    changesCount += 1;
    // This read takes the changes along. If the member refuses them, the commit fails.
    if (changesCount % UNSENT_CHANGES_MAX === 0)
      void Promise.allSettled([part.lifetime(COLLECTION_DEFINITIONS)]);
  };
  return {
    ...readsOver(part),
    async get(key, { signal } = {}) {
      checkLive(signal, "the read");
      return await cancellable(
        key === COLLECTION_DEFINITIONS ? (definitions ??= get(key)) : get(key),
        signal,
        "the read",
      );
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

function scanOf({
  prefix = "",
  limit = Infinity,
  reverse = false,
  signal,
  ...bounds
}: RecordRange): DatasetScanOptions {
  return { prefix, limit, isReverse: reverse, ...(signal && { signal }), ...includedBounds(bounds) };
}

async function lifetimeOf(found: AsyncIterable<Entry>): Promise<ItemLifetime | undefined> {
  for await (const { expiresAtMs } of found)
    return expiresAtMs === undefined
      ? { ephemeral: false }
      : { expiresMs: Math.max(0, expiresAtMs - nodeClock.wallMs()), expiresAtMs, ephemeral: false };
  return undefined;
}

async function* withTextKeys(entries: AsyncIterable<Entry>): AsyncGenerator<Item, void, void> {
  for await (const entry of entries) yield { ...entry, key: Buffer.from(entry.key).toString() };
}
