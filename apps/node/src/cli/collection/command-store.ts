/* The ports of a collection over the calls that commands make, so that they work on every way to a volume. */
import {
  type Item,
  type ReadAccess,
  readIndexes,
  type Reads,
  type Runner,
  type Store,
  type Writes,
} from "@holdfast/collection/internal";
import { includedBounds, STRUCTURED } from "@holdfast/database/light";
import type {
  Bytes,
  DatasetInfo,
  DatasetScanOptions,
  Entry,
  TransactionPart,
} from "@holdfast/item-store/internal";
import { nodeClock } from "@holdfast/platform-node";
import { transactThrough } from "@holdfast/remote/internal";
import type { CommandAccess } from "@holdfast/volume-node/light";

/** A collection as commands reach it. */
export type CommandStore = Store & ReadAccess;

type ByteReads = Pick<TransactionPart, keyof Reads>;

/** @param source - The name of the collection, or of one of its snapshots. */
export function commandStore(
  access: CommandAccess,
  { name, id }: DatasetInfo,
  source: string = name,
): CommandStore {
  const inTransaction: Runner<TransactionPart> = (body) =>
    transactThrough(access, nodeClock, (partOf) => body(withGatheredGets(partOf({ name, id }))));
  const direct: Runner<Reads> = (body) => body(readsOf(singleReads(access, source)));
  const isFixed = (): boolean => source !== name || access.via === "volume at rest";
  const read: Runner<Reads> = async (body) => {
    if (isFixed()) {
      const reading = direct(body);
      await Promise.allSettled([reading]);
      // If a process has opened the volume meanwhile, the reads may be of two moments.
      if (isFixed()) return await reading;
    }
    return await inTransaction((part) => body(readsOf(part)));
  };
  const transact: Runner<Writes> = (body) =>
    inTransaction(async (part) => {
      const items: Writes = { ...part, ...readsOf(part) };
      // The member refuses the writes of a transaction that has not read them.
      await readIndexes(items);
      return await body(items);
    });
  return {
    ...subjectOf(name),
    call: (_name, _options, work) => work(),
    direct,
    loosely: direct,
    read,
    transact,
  };
}

/** A collection in a volume that does not change. */
export function restingStore(name: string, dataset: ByteReads): Omit<Store, "transact"> {
  return { ...subjectOf(name), read: (body) => body(readsOf(dataset)) };
}

function subjectOf(name: string): Omit<Store, "read" | "transact"> {
  return { name, codec: STRUCTURED, wallMs: () => nodeClock.wallMs() };
}

/** The gets that begin together, such as those of a batch or a page, share one call. */
function withGatheredGets(part: TransactionPart): TransactionPart {
  let keys: Bytes[] = [];
  let values: ReturnType<TransactionPart["getMany"]> | undefined;
  const send = (): ReturnType<TransactionPart["getMany"]> => {
    const sent = keys;
    [keys, values] = [[], undefined];
    return part.getMany(sent);
  };
  return {
    ...part,
    async get(key) {
      const at = keys.push(key) - 1;
      values ??= Promise.resolve().then(send);
      return (await values)[at];
    },
  };
}

function singleReads(access: CommandAccess, source: string): ByteReads {
  return {
    get: (key) => access.get(source, key),
    count: (scan: DatasetScanOptions) => access.count(source, scan, () => {}),
    async *scan(scan: DatasetScanOptions) {
      for await (const page of access.pages(source, scan)) yield* page;
    },
    // Only a scan tells the lifetimes in a snapshot.
    async lifetime(key) {
      for await (const { expiresAtMs } of this.scan({ from: key, to: key }))
        return { ephemeral: false, ...(expiresAtMs !== undefined && { expiresAtMs }) };
      return undefined;
    },
  };
}

function readsOf(items: ByteReads): Reads {
  return {
    get: (key) => items.get(key),
    lifetime: (key) => items.lifetime(key),
    count: (range) => items.count(scanOf(range)),
    scan: (range) => withTextKeys(items.scan(scanOf(range))),
  };
}

function scanOf({
  prefix = "",
  limit = Infinity,
  reverse = false,
  ...bounds
}: Parameters<Reads["scan"]>[0]): DatasetScanOptions {
  return { prefix, limit, isReverse: reverse, ...includedBounds(bounds) };
}

async function* withTextKeys(entries: AsyncIterable<Entry>): AsyncGenerator<Item, void, void> {
  for await (const entry of entries) yield { ...entry, key: Buffer.from(entry.key).toString() };
}
