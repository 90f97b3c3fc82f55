/* The calls on single items, and batches. */
import { type Dataset, portOf } from "@holdfast/datasets/internal";
import { array, bool, openMessage, optional, uint53 } from "@holdfast/wire-format/internal";
import { MESSAGE_ITEMS_MAX } from "../limits.ts";
import {
  DatasetName,
  hasEphemeral,
  ItemKey,
  ItemKeys,
  ItemValue,
  SentChange,
  SentLifetime,
  Source,
  Values,
  type Write,
  Writes,
} from "../messages/item-messages.ts";
import { anyNumber, Nothing } from "../messages/kinds.ts";
import { toRead, toWrite } from "../rights.ts";
import { changesOf, ownedBy, readAtOneMoment, readFrom, readValues } from "../state/item-work.ts";
import type { Call } from "./call.ts";

/** Values that a deletion has in memory at a time. */
const READ_KEYS = 32;

/** Reads one value. */
export const getValue: Call<{ source: Source; key: Uint8Array }, { value: Uint8Array | undefined }> = {
  command: 205,
  kind: "read",
  worksAtRest: true,
  request: openMessage("GetValue", { source: Source, key: ItemKey }),
  reply: openMessage("Value", { value: ItemValue }),
  needs: ({ source }) => [toRead("dataset", source.dataset.name)],
  run: async ({ source, key }, { client, signal }) => ({
    value: await (await client.items(source)).get(key, { signal }),
  }),
};

/** Asks for values. */
export interface ValuesRequest {
  readonly source: Source;
  readonly keys: readonly Uint8Array[];
  /** In the first call of a read that must show one moment: the number of its keys that follow these. */
  readonly laterCount?: number | undefined;
  /** In the further calls: the handle of the first. */
  readonly moment?: number | undefined;
}

/** Reads several values at one moment, as many as fit a page. If more must follow, the moment stays open under the call's handle. */
export const getValues: Call<ValuesRequest, Values> = {
  command: 206,
  kind: "read",
  isBulk: true,
  request: openMessage<ValuesRequest>("GetValues", {
    source: Source,
    keys: ItemKeys,
    laterCount: optional(uint53),
    moment: optional(uint53),
  }),
  reply: Values,
  needs: ({ source }) => [toRead("dataset", source.dataset.name)],
  async run({ source, keys, laterCount, moment }, execution) {
    const { client, signal } = execution;
    const items = await client.openings.items(source);
    if (!("transaction" in items) || portOf(items).live === undefined)
      return await readValues(keys, (group) => items.getMany(group, { signal }));
    if (moment !== undefined) return await readFrom(client.scans.readViewOf(moment), keys, signal);
    if ((laterCount ?? 0) === 0) {
      const page = await readAtOneMoment(items, keys, signal);
      if (laterCount === undefined || page.values.length === keys.length) return page;
    }
    return await readFrom(await client.openReadView(items, execution), keys, signal);
  },
};

/** Returns how long an item will live. */
export const getLifetime: Call<
  { dataset: DatasetName; key: Uint8Array },
  { lifetime: SentLifetime | undefined }
> = {
  command: 207,
  kind: "read",
  worksAtRest: true,
  request: openMessage("GetLifetime", { dataset: DatasetName, key: ItemKey }),
  reply: openMessage("Lifetime", { lifetime: optional(SentLifetime) }),
  needs: ({ dataset }) => [toRead("dataset", dataset.name)],
  run: async ({ dataset, key }, { client, signal }) => ({
    lifetime: await (await client.openings.dataset(dataset)).lifetime(key, { signal }),
  }),
};

/** Makes all changes, or none. */
export const writeItems: Call<{ writes: readonly Write[] }, object> = {
  command: 208,
  kind: "write",
  request: openMessage("WriteItems", { writes: Writes }),
  reply: Nothing,
  isEphemeral: hasEphemeral,
  needs: ({ writes }) => writes.map(({ dataset }) => toWrite("dataset", dataset.name)),
  async run({ writes }, { client, signal }) {
    const [only] = writes;
    if (only === undefined || writes.length > 1)
      await client.volume.batch(await client.inOrder(changesOf(writes, client)), { signal });
    else {
      // A batch for one dataset is not copied again.
      const changes = only.changes.map((change) => ownedBy(client, change));
      await (await client.inOrder(client.openings.dataset(only.dataset))).batch(changes, { signal });
    }
    return {};
  },
};

/** Puts a value, and keeps the lifetime of an existing item. */
export const putKeepingLifetime: Call<{ dataset: DatasetName; change: SentChange }, object> = {
  command: 229,
  kind: "write",
  request: openMessage("PutKeepingLifetime", { dataset: DatasetName, change: SentChange }),
  reply: Nothing,
  isEphemeral: ({ change }) => change.ephemeral === true,
  needs: ({ dataset }) => [toWrite("dataset", dataset.name)],
  async run({ dataset, change: { key, value, ...lifetime } }, { client, signal }) {
    if (value === undefined) throw new TypeError("a put needs a value");
    const items = await client.inOrder(client.openings.dataset(dataset));
    await items.put(key, value, { ...ownedBy(client, lifetime), keepLifetime: true, signal });
    return {};
  },
};

/** Makes a change if the key has the expected value. */
export const compareAndSet: Call<
  { dataset: DatasetName; expected: Uint8Array | undefined; change: SentChange },
  { isSet: boolean }
> = {
  command: 209,
  kind: "write",
  request: openMessage("CompareAndSet", { dataset: DatasetName, expected: ItemValue, change: SentChange }),
  reply: openMessage("Compared", { isSet: bool }),
  isEphemeral: ({ change }) => change.ephemeral === true,
  needs: ({ dataset }) => [toWrite("dataset", dataset.name)],
  async run({ dataset, expected, change: { key, value, ...lifetime } }, { client, signal }) {
    const items = await client.inOrder(client.openings.dataset(dataset));
    return {
      isSet: await items.compareAndSet(key, expected, value, { ...ownedBy(client, lifetime), signal }),
    };
  },
};

/** Adds to a counter. */
export const increment: Call<
  { dataset: DatasetName; key: Uint8Array; by: number; lifetime: SentLifetime },
  { sum: number }
> = {
  command: 210,
  kind: "write",
  request: openMessage("Increment", {
    dataset: DatasetName,
    key: ItemKey,
    by: anyNumber,
    lifetime: SentLifetime,
  }),
  reply: openMessage("Sum", { sum: anyNumber }),
  isEphemeral: ({ lifetime }) => lifetime.ephemeral === true,
  needs: ({ dataset }) => [toWrite("dataset", dataset.name)],
  async run({ dataset, key, by, lifetime }, { client, signal }) {
    const items = await client.inOrder(client.openings.dataset(dataset));
    return { sum: await items.increment(key, by, { ...ownedBy(client, lifetime), signal }) };
  },
};

/** Deletes keys at once, and counts those that existed. */
export const deleteKeys: Call<{ dataset: DatasetName; keys: readonly Uint8Array[] }, { deleted: number }> = {
  command: 91,
  kind: "write",
  isBulk: true,
  request: openMessage("DeleteKeys", { dataset: DatasetName, keys: array(ItemKey, MESSAGE_ITEMS_MAX) }),
  reply: openMessage("Deleted", { deleted: uint53 }),
  needs: ({ dataset }) => [toWrite("dataset", dataset.name)],
  async run(request, { client }) {
    const items = await client.inOrder(client.openings.dataset(request.dataset));
    const keys = [...new Map(request.keys.map((key) => [key.toHex(), key])).values()];
    if (keys.length <= READ_KEYS)
      return await items.transaction(async (transaction) => {
        const deleted = await countPresent(transaction, keys);
        for (const key of keys) transaction.delete(key);
        return { deleted };
      });
    // A transaction would keep all the values.
    const deleted = await countPresent(items, keys);
    await items.batch(keys.map((key) => ({ key })));
    return { deleted };
  },
};

async function countPresent(items: Pick<Dataset, "getMany">, keys: readonly Uint8Array[]): Promise<number> {
  let count = 0;
  for (let start = 0; start < keys.length; start += READ_KEYS)
    count += (await items.getMany(keys.slice(start, start + READ_KEYS))).filter(Boolean).length;
  return count;
}
