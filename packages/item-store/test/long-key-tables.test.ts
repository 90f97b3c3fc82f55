import { BLOCK_BYTES } from "@holdfast/environment";
import { SeededRandom } from "@holdfast/memory-ports";
import { crc32c, FIRST_KEY, type Key, LAST_KEY, LONG_KEY_MARK } from "@holdfast/wire-format/internal";
import { expect, test } from "vitest";
import {
  EntryBuilder,
  itemSizeBytes,
  ItemTable,
  type Operation,
  parseJournalHalf,
  type TableCursor,
  visitItems,
} from "../src/internal.ts";

const OWNER = { fsid: 1n, rid: 2n };
const WHOLE = { start: FIRST_KEY, end: LAST_KEY };

function withTail(tail: ArrayLike<number>): Key {
  const key = new Uint8Array(32 + tail.length);
  key[31] = LONG_KEY_MARK;
  key.set(tail, 32);
  return key;
}

function hex(key: Key): string {
  return Buffer.from(key).toString("hex");
}

function list(cursor: TableCursor): string[] {
  const found: string[] = [];
  while (cursor.nextSync()) found.push(`${hex(cursor.key)} ${cursor.seq} ${cursor.value?.[0]}`);
  return found;
}

function entryOf(items: readonly Operation[], cut = 0): Uint8Array {
  const builder = new EntryBuilder();
  builder.begin(items.reduce((sum, { key, value }) => sum + itemSizeBytes(value, key), 0));
  for (const { key, value } of items) builder.add(key, 7n, value);
  return builder.finish({ ...OWNER, epoch: 1n, index: 0, previous: 0, cut }).block;
}

test.each([
  { count: 2000, sharedBytes: 0, walkEvery: 700 },
  { count: 300, sharedBytes: 9, walkEvery: 7 },
  { count: 200, sharedBytes: 996, walkEvery: 150 },
])(
  "keys with one head are found, ordered and bounded by their tails: %o",
  ({ count, sharedBytes, walkEvery }) => {
    const random = new SeededRandom(count);
    const table = new ItemTable();
    const model = new Map<string, string>();
    const shared = new Uint8Array(sharedBytes);
    for (let index = 0; index < count; index += 1) {
      const own = Array.from({ length: random.u32() % 8 }, () => (random.u32() % 3) - 1);
      const key = withTail([...shared, ...own]);
      const value = index % 5 === 0 ? undefined : Uint8Array.of(index);
      table.put(key, BigInt(index), value);
      model.set(hex(key), `${hex(key)} ${index} ${value?.[0]}`);
      if (index % walkEvery === 0) table.hasIn(WHOLE);
    }
    const keys = [...model.keys()].sort().map((name) => Buffer.from(name, "hex"));
    const expected = keys.map((key) => model.get(hex(key)));
    const inner = { start: keys[3] ?? FIRST_KEY, end: keys[30] ?? FIRST_KEY };

    expect(list(table.snapshot()(inner, false))).toEqual(expected.slice(3, 31));
    expect(list(table.snapshot()(inner, true))).toEqual(expected.slice(3, 31).toReversed());
    expect(list(table.wholeCursor(WHOLE))).toEqual(expected);
    expect(keys.map((key) => hex(table.keyAt(table.find(key))))).toEqual(keys.map(hex));
    expect(table.find(withTail([...shared, 9]))).toBe(-1);
  },
);

test("a journal entry keeps long keys, their deletions and its cut", () => {
  const items = [0, 1, 13, 1003].flatMap((length) => {
    const key = withTail(Array.from({ length }, (_, index) => index + 1));
    return [undefined, new Uint8Array(0), Uint8Array.of(4, 5)].map((value) => ({ key, value }));
  });
  const half = entryOf(items, 9);

  const found: Operation[] = [];
  const { entries } = parseJournalHalf(half, OWNER, 0n);
  for (const entry of entries) visitItems(half, entry, (key, _seq, value) => found.push({ key, value }));

  expect(found).toEqual(items);
  expect(entries[0]?.header.reserved[0]).toBe(9);
});

test.each([
  ["a sound long key", LONG_KEY_MARK, 1003, 1],
  ["a tail behind a head without the mark", 5, 1003, 0],
  ["a tail that is too long", LONG_KEY_MARK, 1004, 0],
])("under a right checksum, %s is judged by its lengths", (_, mark, tailBytes, entryCount) => {
  const half = entryOf([{ key: withTail([]), value: new Uint8Array(tailBytes) }]);
  const view = new DataView(half.buffer, 0, BLOCK_BYTES);
  view.setUint8(64 + 31, mark);
  view.setUint32(64 + 40, tailBytes << 21, true);
  view.setUint32(0, crc32c(half, 4, 64 + 44 + tailBytes), true);

  expect(parseJournalHalf(half, OWNER, 0n).entries).toHaveLength(entryCount);
});
