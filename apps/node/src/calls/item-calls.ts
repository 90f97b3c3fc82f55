/* The calls behind `holdfast put`, `del`, `incr`, `ttl` and `count`. No access sends a call to a second member. */
import { ITEM_VALUE_BYTES_MAX, type ItemLifetime, USER_KEY_BYTES_MAX } from "@holdfast/item-store";
import type { Dataset } from "@holdfast/member";
import { array, binary, bool, message, optional, uint53 } from "@holdfast/wire-format";
import { ADMIN_ITEMS_MAX } from "../admin/admin-protocol.ts";
import { anyNumber } from "../admin/kinds.ts";
import { openItems, writableName } from "../moment-names.ts";
import { type Call, type ReadingCall, Word } from "./call.ts";

interface Item {
  readonly dataset: string;
  readonly key: Uint8Array;
}

/** What a key must hold for a write to happen. */
export interface ItemCondition {
  /** Undefined: it must not exist. */
  readonly expected: Uint8Array | undefined;
}

interface Range {
  readonly dataset: string;
  readonly from: Uint8Array | undefined;
  readonly to: Uint8Array | undefined;
  readonly prefix: Uint8Array | undefined;
}

interface Stretch {
  readonly count: number;
  /** The first key behind it; undefined at the end of the range. */
  readonly next: Uint8Array | undefined;
}

/** Works on the first stretch of a range. */
export type StretchCall = Call<Range, Stretch>;

/** A stretch ends at either limit, so that a call takes a fraction of a second. */
const STRETCH_ITEMS = 16_384;
const STRETCH_BYTES = 32 * 1024 * 1024;

/** Values that a deletion has in memory at a time. */
const READ_KEYS = 32;

const Key = binary(USER_KEY_BYTES_MAX);
const Value = optional(binary(ITEM_VALUE_BYTES_MAX));
const RangeRequest = message<Range>("ItemRange", {
  dataset: Word,
  from: optional(Key),
  to: optional(Key),
  prefix: optional(Key),
});
const StretchReply = message<Stretch>("Stretch", { count: uint53, next: optional(Key) });

/** How long an item will live. */
export const readLifetime: ReadingCall<Item, { lifetime: ItemLifetime | undefined }> = {
  command: 87,
  isReading: true,
  request: message("ReadLifetime", { dataset: Word, key: Key }),
  reply: message("FoundLifetime", {
    lifetime: optional(
      message<ItemLifetime>("ItemLifetime", {
        expiresMs: optional(uint53),
        expiresAtMs: optional(uint53),
        ephemeral: bool,
      }),
    ),
  }),
  run: async (volume, { dataset, key }) => ({
    lifetime: await (await volume.dataset(dataset)).lifetime(key),
  }),
};

/** Puts an item, or without a value deletes it. */
export const putItem: Call<
  Item & {
    value: Uint8Array | undefined;
    expiresMs: number | undefined;
    condition: ItemCondition | undefined;
  },
  { isDone: boolean }
> = {
  command: 88,
  request: message("PutItem", {
    dataset: Word,
    key: Key,
    value: Value,
    expiresMs: optional(uint53),
    condition: optional(message<ItemCondition>("ItemCondition", { expected: Value })),
  }),
  reply: message("PutOutcome", { isDone: bool }),
  async run(volume, { dataset, key, value, expiresMs, condition }) {
    const items = await volume.dataset(writableName(dataset));
    if (condition !== undefined)
      return { isDone: await items.compareAndSet(key, condition.expected, value, { expiresMs }) };
    await (value === undefined ? items.delete(key) : items.put(key, value, { expiresMs }));
    return { isDone: true };
  },
};

/** Adds to a counter. */
export const increment: Call<Item & { by: number; expiresMs: number | undefined }, { value: number }> = {
  command: 89,
  request: message("Increment", { dataset: Word, key: Key, by: anyNumber, expiresMs: optional(uint53) }),
  reply: message("Sum", { value: anyNumber }),
  async run(volume, { dataset, key, by, expiresMs }) {
    const items = await volume.dataset(writableName(dataset));
    return { value: await items.increment(key, by, { expiresMs }) };
  },
};

/** Counts the items of a stretch, also in a snapshot. */
export const countRange: ReadingCall<Range, Stretch> = {
  command: 90,
  isReading: true,
  request: RangeRequest,
  reply: StretchReply,
  run: async (volume, range) =>
    firstStretch(await openItems(range.dataset, (name) => volume.dataset(name)), range),
};

/** Deletes keys at once, and counts those that existed. */
export const deleteKeys: Call<{ dataset: string; keys: readonly Uint8Array[] }, { deleted: number }> = {
  command: 91,
  request: message("DeleteKeys", { dataset: Word, keys: array(Key, ADMIN_ITEMS_MAX) }),
  reply: message("Deleted", { deleted: uint53 }),
  async run(volume, request) {
    const items = await volume.dataset(writableName(request.dataset));
    const keys = [...new Map(request.keys.map((key) => [Buffer.from(key).toString("latin1"), key])).values()];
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

/** Deletes the items of a stretch. */
export const deleteRange: StretchCall = {
  command: 92,
  request: RangeRequest,
  reply: StretchReply,
  async run(volume, range) {
    const items = await volume.dataset(writableName(range.dataset));
    const { final, next } = await firstStretch(items, range);
    return {
      count: final === undefined ? 0 : await items.deleteRange(boundsOf({ ...range, to: final })),
      next,
    };
  },
};

async function countPresent(items: Pick<Dataset, "getMany">, keys: readonly Uint8Array[]): Promise<number> {
  let count = 0;
  for (let start = 0; start < keys.length; start += READ_KEYS)
    count += (await items.getMany(keys.slice(start, start + READ_KEYS))).filter(Boolean).length;
  return count;
}

async function firstStretch(
  items: Pick<Dataset, "pages">,
  range: Range,
): Promise<Stretch & { readonly final: Uint8Array | undefined }> {
  let [count, bytes] = [0, 0];
  let final: Uint8Array | undefined;
  for await (const page of items.pages(boundsOf(range))) {
    for (const { key, value } of page) {
      if (count === STRETCH_ITEMS || bytes >= STRETCH_BYTES) return { count, final, next: key };
      count += 1;
      bytes += key.length + value.length;
      final = key;
    }
  }
  return { count, final, next: undefined };
}

function boundsOf({ from, to, prefix }: Range): Partial<Record<"from" | "to" | "prefix", Uint8Array>> {
  return { ...(from && { from }), ...(to && { to }), ...(prefix && { prefix }) };
}
