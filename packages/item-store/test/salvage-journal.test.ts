import { BLOCK_BYTES, utf8 } from "@holdfast/environment";
import { MemoryDevice } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import {
  itemSizeBytes,
  Journal,
  type JournalReplay,
  replayJournal,
  salvageJournal,
  userKey,
  userKeyBytes,
} from "../src/internal.ts";

const PLACE = {
  fsid: 5n,
  rid: 99n,
  region: { first: { start: 10n, lengthBlocks: 16 }, second: { start: 40n, lengthBlocks: 16 } },
};
const LONG_KEY = "c".repeat(30);
const LENGTH_FIELD = new Set([36, 37, 38, 39]);

/** Each entry writes its keys with its own number. `"turn"` begins the next epoch. */
async function written(
  ...entries: (readonly string[] | "turn")[]
): Promise<JournalReplay & { device: MemoryDevice }> {
  const device = new MemoryDevice(64 * BLOCK_BYTES);
  const journal = new Journal({ device, ...PLACE });
  for (const [number, keys] of entries.entries()) {
    if (keys === "turn") {
      journal.rotate();
      continue;
    }
    const value = Uint8Array.of(number);
    journal.entry.begin(keys.reduce((sum, name) => sum + itemSizeBytes(value, namedKey(name)), 0));
    for (const name of keys) journal.entry.add(namedKey(name), 7n, value);
    await journal.append();
  }
  return { device, ...PLACE, sinceEpoch: 0n };
}

function namedKey(name: string): Uint8Array {
  return userKey(1n, utf8.encode(name));
}

function namesOf(keys: readonly Uint8Array[] = []): readonly string[] {
  return keys.map((key) => utf8.decode(userKeyBytes(key)));
}

function flip({ device }: { readonly device: MemoryDevice }, block: bigint, ...offsets: number[]): void {
  const bytes = device.block(block);
  for (const at of offsets) bytes[at] = (bytes[at] ?? 0) ^ 0x5a;
}

async function outcomeOf(replay: JournalReplay, names: readonly string[]): Promise<object> {
  const { table, gaps } = await salvageJournal(replay);
  const rows = names.map((name) => table.find(namedKey(name)));
  return {
    values: rows.map((row) => (row < 0 ? "no row" : (table.valueAt(row)?.[0] ?? "deleted"))),
    gaps: gaps.map(({ entryCount, keys, isExact }) => ({ entryCount, keys: namesOf(keys), isExact })),
  };
}

test("one wrong byte anywhere in an entry costs exactly its keys, and only a wrong length leaves doubt", async () => {
  for (let at = 0; at < 64 + 2 * 45 + 9; at += 1) {
    const replay = await written(["a", "b"], ["b", LONG_KEY], ["d"]);
    flip(replay, 11n, at);

    expect({ at, ...(await outcomeOf(replay, ["a", "b", LONG_KEY, "d"])) }).toEqual({
      at,
      values: [0, "deleted", "deleted", 2],
      gaps: [{ entryCount: 1, keys: ["b", LONG_KEY], isExact: !LENGTH_FIELD.has(at) }],
    });
  }
});

test("keys that are read from wider damage are deleted, and are not called certain", async () => {
  const replay = await written(["a"], ["a", "b"], ["b"]);
  flip(replay, 11n, 97, 108);

  expect(await outcomeOf(replay, ["a", "b"])).toEqual({
    values: ["deleted", 2],
    gaps: [{ entryCount: 1, keys: ["a", "b"], isExact: false }],
  });
});

test("entries before, between and behind wiped ones are kept, and the wiped ones are counted", async () => {
  const replay = await written(["a"], ["b"], ["c"], ["d"], ["e"], ["f"]);
  for (const block of [10n, 12n, 13n]) replay.device.block(block).fill(0);

  expect(await outcomeOf(replay, ["a", "b", "e", "f"])).toEqual({
    values: ["no row", 1, 4, 5],
    gaps: [1, 2].map((entryCount) => ({ entryCount, keys: [], isExact: false })),
  });
});

test("an epoch that is wiped as a whole is a gap before the next one", async () => {
  const replay = await written(["a"], "turn", ["b"]);
  replay.device.block(10n).fill(0);

  expect(await outcomeOf(replay, ["b"])).toEqual({
    values: [2],
    gaps: [{ entryCount: 1, keys: [], isExact: false }],
  });
});

test("a damaged last entry of an epoch does not vanish in silence when the next epoch has begun", async () => {
  const replay = await written(["a"], ["a"], "turn", ["b"]);
  flip(replay, 11n, 108);

  await expect(replayJournal(replay)).rejects.toMatchObject({ code: "ERR_HOLDFAST_JOURNAL_DAMAGED" });
  expect(await outcomeOf(replay, ["a", "b"])).toMatchObject({ values: ["deleted", 3] });
});

test.each([
  ["behind another", 11n, [["a"], ["b"]]],
  ["the only one", 10n, [["b"]]],
  ["the first of an epoch", 40n, [["a"], "turn", ["b"]]],
] as const)(
  "a broken last entry is reported with its keys, and deletes nothing: %s",
  async (_, block, entries) => {
    const replay = await written(...entries);
    expect((await replayJournal(replay)).cutOff).toBeUndefined();
    flip(replay, block, 108);

    const { cutOff } = await replayJournal(replay);

    expect([cutOff?.block, namesOf(cutOff?.keys)]).toEqual([block, ["b"]]);
    expect(await outcomeOf(replay, ["b"])).toEqual({ values: ["no row"], gaps: [] });
  },
);

test.each([
  [11n, [0, "no row", 2], 1],
  [12n, [0, 1, "no row"], 1],
  [20n, [0, 1, 2], 0],
])("an unreadable block %d costs at most its own entry", async (bad, values, gapCount) => {
  const replay = await written(["a"], ["b"], ["c"]);
  replay.device.onRead = (first, count) => {
    if (first <= bad && bad < Number(first) + count) throw new Error("EIO");
  };

  expect(await outcomeOf(replay, ["a", "b", "c"])).toMatchObject({ values, gaps: { length: gapCount } });
});

function failReads(device: MemoryDevice, ...blocks: bigint[]): void {
  device.onRead = (first, count) => {
    if (blocks.some((bad) => first <= bad && bad < Number(first) + count)) throw new Error("EIO");
  };
}

test("bad sectors in the unused blocks of a journal do not stop its replay", async () => {
  const replay = await written(["a"], ["b"]);
  failReads(replay.device, 0n, 13n, 41n);

  expect(await replayJournal(replay)).toMatchObject({ entryCount: 2, cutOff: undefined });
});

test("a bad sector inside the last entry does not pass for an interrupted write", async () => {
  const replay = await written(
    ["a"],
    Array.from({ length: 200 }, (_, index) => `k${index}`),
  );
  failReads(replay.device, 12n);

  await expect(replayJournal(replay)).rejects.toMatchObject({ code: "ERR_HOLDFAST_DEVICE_READ" });
  expect((await salvageJournal(replay)).gaps).toMatchObject([{ block: 11n, isExact: false }]);
});

test("the loss of one entry is not taken for the loss of all entries behind it", async () => {
  const replay = await written(["a"], ["b"], ["c"]);
  failReads(replay.device, 11n);
  const listed = await salvageJournal(replay);
  failReads(replay.device, 11n, 12n);

  expect((await salvageJournal(replay)).mark).not.toBe(listed.mark);
});
