import { ManualClock, MemoryDevice } from "@holdfast/memory-ports";
import { expect, test, vi } from "vitest";
import { type Durability, itemSizeBytes, Journal, replayJournal, salvageJournal } from "../src/internal.ts";
import { WriteBack } from "../src/writing/write-back.ts";
import { FSID, key } from "./keys.ts";

const region = { first: { start: 10n, lengthBlocks: 16 }, second: { start: 40n, lengthBlocks: 16 } };
const DAMAGED = { code: "ERR_HOLDFAST_JOURNAL_DAMAGED" };
const RELAXED = [{ items: { operations: [{ key: key("a"), isRelaxed: true }] } }];

function made() {
  const device = new MemoryDevice(1 << 20);
  const requests: string[] = [];
  device.onWrite = ({ isDurable }) => void requests.push(isDurable ? "durable" : "plain");
  device.flush = async () => void requests.push("flush");
  const place = { device, fsid: FSID, rid: 99n, region, sinceEpoch: 0n };
  const journal = new Journal(place);
  /** One entry for each letter. */
  const write = async (names: string, durability: Durability) => {
    for (const name of names) {
      journal.entry.begin(itemSizeBytes(undefined));
      journal.entry.add(key(name), 1n, undefined);
      await journal.append(undefined, 0, durability);
    }
  };
  return { device, requests, place, journal, write };
}

test("a strict entry waits for the device once, also behind relaxed ones (W22)", async () => {
  const { requests, write } = made();

  await write("ab", "relaxed");
  await write("cd", "strict");

  expect(requests).toEqual(["plain", "plain", "plain", "flush", "durable"]);
});

test.each([0, 1])(
  "a replay ends at the lost unflushed entry %i, and names the keys behind it (W23)",
  async (lost) => {
    const { device, place, write } = made();
    await write("abc", "relaxed");

    device.block(10n + BigInt(lost)).fill(0);

    const [{ table, cutOff }, salvaged] = [await replayJournal(place), await salvageJournal(place)];
    expect([table.rowCount, cutOff?.keys]).toEqual([lost, [key("b"), key("c")].slice(lost)]);
    expect([salvaged.table.rowCount, salvaged.gaps]).toEqual([lost, []]);
  },
);

test.each([10n, 11n])("the loss of the stable entry at block %i is damage (W23)", async (block) => {
  const { device, place, write } = made();
  await write("a", "relaxed");
  await write("b", "strict");
  await write("c", "relaxed");

  device.block(block).fill(0);

  await expect(replayJournal(place)).rejects.toMatchObject(DAMAGED);
  expect((await salvageJournal(place)).gaps).toMatchObject([{ block }]);
});

test("an epoch is flushed before the next begins, so a gap in it is damage (W24)", async () => {
  const { device, place, journal, requests, write } = made();
  await write("abc", "relaxed");
  journal.rotate();
  await write("d", "relaxed");

  device.block(11n).fill(0);

  expect(requests.slice(3)).toEqual(["flush", "plain"]);
  await expect(replayJournal(place)).rejects.toMatchObject(DAMAGED);
});

test("writes are strict while a flush is late, and a failed one is reported (W25)", async () => {
  const { device, journal, write } = made();
  const [clock, failed] = [new ManualClock(), vi.fn<(error: unknown) => void>()];
  const flushes: ((error: Error) => void)[] = [];
  device.flush = () => new Promise((_resolve, reject) => flushes.push(reject));
  const writeBack = new WriteBack({ journal, clock, mayRelax: () => true, prove: async () => {}, failed });
  await write("a", "relaxed");
  writeBack.wrote();

  await clock.advance(500);
  expect([flushes.length, writeBack.durabilityOf(RELAXED)]).toEqual([1, "relaxed"]);
  await clock.advance(500);
  expect(writeBack.durabilityOf(RELAXED)).toBe("strict");
  flushes[0]?.(new Error("EIO"));

  await expect.poll(() => failed.mock.calls).toMatchObject([[{ code: "ERR_HOLDFAST_JOURNAL_WRITE" }]]);
});
