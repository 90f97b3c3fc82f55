/*
 * The steps of a transaction. Its writes stay in the client until the commit, or until a later step must see them.
 *
 * Only the commit is of the kind "write": nothing else has an effect if the session ends. The steps begin in the order of their arrival.
 */
import type { DatasetScanOptions as ScanOptions } from "@holdfast/item-store";
import { checkKeepable } from "@holdfast/item-store/internal";
import { portOf } from "@holdfast/datasets/internal";
import { FORMAT_VERSION } from "@holdfast/volume/internal";
import { array, bool, type MessageCodec, openMessage, uint53 } from "@holdfast/wire-format/internal";
import { MESSAGE_ITEMS_MAX } from "../limits.ts";
import {
  type CursorMark,
  CursorMarks,
  DatasetName,
  hasEphemeral,
  ItemKey,
  ItemKeys,
  PageRange,
  SentEntry,
  SentLifetime,
  Values,
  type Write,
  Writes,
} from "../messages/item-messages.ts";
import { anyNumber, Nothing } from "../messages/kinds.ts";
import { scanOf } from "../messages/page-range.ts";
import { Handle } from "../protocol.ts";
import { type Need, toRead, toWrite } from "../rights.ts";
import { changesOf, ownedBy, readValues } from "../state/item-work.ts";
import { ServedTransaction } from "../state/served-transaction.ts";
import type { Call } from "./call.ts";
import { getLifetime, increment } from "./item-calls.ts";

interface InDataset extends Handle {
  readonly dataset: DatasetName;
}

interface InRange extends InDataset {
  readonly range: PageRange;
}

/** The scans that the body has left since the last such list. */
interface Marked extends Handle {
  readonly marks: readonly CursorMark[];
}

/** Empty at the end of the scan. */
interface Entries {
  readonly entries: readonly SentEntry[];
}

/** Not done: the reads no longer hold, and the body must run again. */
const Verdict = openMessage<{ isDone: boolean }>("Verdict", { isDone: bool });

const IN_DATASET = { handle: uint53, dataset: DatasetName };
const InRange: MessageCodec<InRange> = openMessage("RangeInTransaction", { ...IN_DATASET, range: PageRange });
const Entries: MessageCodec<Entries> = openMessage("Entries", {
  entries: array(SentEntry, MESSAGE_ITEMS_MAX),
});
const Count = openMessage<{ count: number }>("Count", { count: uint53 });

/** Begins a transaction, and keeps it open under the call's handle. */
export const beginTransaction: Call<object, object> = {
  command: 215,
  kind: "read",
  request: Nothing,
  reply: Nothing,
  needs: () => [toRead("dataset", undefined)],
  async run(_request, execution) {
    const { transactions } = execution.client;
    transactions.keep(execution, () => new ServedTransaction(execution));
    await transactions.get(execution.handle).begun();
    return {};
  },
};

/** Reads values. */
export const readInTransaction: Call<InDataset & { keys: readonly Uint8Array[] }, Values> = {
  command: 216,
  kind: "read",
  request: openMessage("ReadInTransaction", { ...IN_DATASET, keys: ItemKeys }),
  reply: Values,
  needs: reading,
  async run({ handle, dataset, keys }, { client }) {
    const items = await client.inOrder(client.openings.dataset(dataset));
    return await readValues(keys, async (group) => {
      const values = await client.transactions.get(handle).getMany(items, group);
      if (client.formatVersion < FORMAT_VERSION && portOf(items).holdsCollection)
        for (const [at, key] of group.entries()) checkKeepable(key, values[at], client.formatVersion);
      return values;
    });
  },
};

/** Returns how long an item will live. */
export const lifetimeInTransaction: Call<
  InDataset & { key: Uint8Array },
  { lifetime: SentLifetime | undefined }
> = {
  command: 222,
  kind: "read",
  request: openMessage("LifetimeInTransaction", { ...IN_DATASET, key: ItemKey }),
  reply: getLifetime.reply,
  needs: reading,
  async run({ handle, dataset, key }, { client }) {
    const items = await client.inOrder(client.openings.dataset(dataset));
    return { lifetime: await client.transactions.get(handle).lifetime(items, key) };
  },
};

/** Adds to a counter. */
export const incrementInTransaction: Call<
  InDataset & { key: Uint8Array; by: number; lifetime: SentLifetime },
  { sum: number }
> = {
  command: 223,
  kind: "read",
  request: openMessage("IncrementInTransaction", {
    ...IN_DATASET,
    key: ItemKey,
    by: anyNumber,
    lifetime: SentLifetime,
  }),
  reply: increment.reply,
  isEphemeral: ({ lifetime }) => lifetime.ephemeral === true,
  needs: writing,
  async run({ handle, dataset, lifetime, ...step }, { client }) {
    const items = await client.inOrder(client.openings.dataset(dataset));
    return { sum: await client.transactions.get(handle).increment(items, step, ownedBy(client, lifetime)) };
  },
};

/** Reads the first page of a scan, under a number that the client chooses. */
export const scanInTransaction: Call<InRange & Marked & { cursor: number }, Entries> = {
  command: 224,
  kind: "read",
  isBulk: true,
  request: openMessage("ScanInTransaction", {
    ...IN_DATASET,
    range: PageRange,
    cursor: uint53,
    marks: CursorMarks,
  }),
  reply: Entries,
  needs: reading,
  async run({ handle, dataset, range, cursor, marks }, { client }) {
    const items = await client.inOrder(client.openings.dataset(dataset));
    const transaction = client.transactions.get(handle);
    transaction.closeScans(marks);
    return { entries: await transaction.scan(items, cursor, scanOf(range)) };
  },
};

/** Reads its next page. The body has taken all of the one before. */
export const continueInTransaction: Call<Handle & { cursor: number }, Entries> = {
  command: 225,
  kind: "read",
  isBulk: true,
  request: openMessage("ContinueInTransaction", { handle: uint53, cursor: uint53 }),
  reply: Entries,
  needs: () => [],
  run: async ({ handle, cursor }, { client }) => ({
    entries: await client.transactions.get(handle).continueScan(cursor),
  }),
};

/** Counts the items of a range. */
export const countInTransaction: Call<InRange, { count: number }> = {
  command: 226,
  kind: "read",
  isBulk: true,
  request: InRange,
  reply: Count,
  needs: reading,
  async run({ handle, dataset, range }, { client }) {
    const items = await client.inOrder(client.openings.dataset(dataset));
    return { count: await client.transactions.get(handle).count(items, scanOf(range)) };
  },
};

/** Deletes the items of a range. */
export const deleteInTransaction: Call<InRange, { count: number }> = {
  command: 227,
  kind: "read",
  isBulk: true,
  request: InRange,
  reply: Count,
  needs: writing,
  async run({ handle, dataset, range }, { client }) {
    const items = await client.inOrder(client.openings.dataset(dataset));
    const options: ScanOptions = { prefix: "", ...scanOf(range) };
    return { count: await client.transactions.get(handle).deleteRange(items, options) };
  },
};

/** Stages the writes so far, so that later steps see them. */
export const stageWrites: Call<Handle & { writes: readonly Write[] }, object> = {
  command: 228,
  kind: "read",
  reserveBytes: 0,
  request: openMessage("StageWrites", { handle: uint53, writes: Writes }),
  reply: Nothing,
  isEphemeral: hasEphemeral,
  needs: ({ writes }) => writes.flatMap(writing),
  async run({ handle, writes }, { client }) {
    const changes = await client.inOrder(changesOf(writes, client));
    client.transactions.get(handle).stage(changes);
    return {};
  },
};

/** Ends a run that has only read, or whose body has failed. It writes nothing. */
export const confirmReads: Call<Marked, { isDone: boolean }> = {
  command: 217,
  kind: "read",
  request: openMessage("ConfirmReads", { handle: uint53, marks: CursorMarks }),
  reply: Verdict,
  needs: () => [],
  async run({ handle, marks }, { client }) {
    await client.inOrder(Promise.resolve());
    const transaction = client.transactions.get(handle);
    transaction.closeScans(marks);
    return { isDone: await transaction.confirm() };
  },
};

/** Ends a run with its last writes. */
export const commitTransaction: Call<Marked & { writes: readonly Write[] }, { isDone: boolean }> = {
  command: 218,
  kind: "write",
  request: openMessage("CommitTransaction", { handle: uint53, marks: CursorMarks, writes: Writes }),
  reply: Verdict,
  isEphemeral: hasEphemeral,
  needs: ({ writes }) => writes.flatMap(writing),
  async run({ handle, marks, writes }, { client }) {
    const changes = await client.inOrder(changesOf(writes, client));
    const transaction = client.transactions.get(handle);
    transaction.closeScans(marks);
    return { isDone: await transaction.commit(changes) };
  },
};

function reading({ dataset }: Pick<InDataset, "dataset">): readonly Need[] {
  return [toRead("dataset", dataset.name)];
}

function writing({ dataset }: Pick<InDataset, "dataset">): readonly Need[] {
  return [toWrite("dataset", dataset.name)];
}
