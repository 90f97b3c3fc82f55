import { CallMeter } from "@holdfast/item-store";
import { ManualClock } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { formatLatency, formatRate, formatShare } from "../src/figures.ts";
import { RateHistory } from "../src/rates.ts";

function measured(): {
  record: RateHistory;
  look: (atMs: number, term?: bigint) => void;
  write: (ms: number) => Promise<void>;
} {
  const clock = new ManualClock();
  const [meter, record] = [new CallMeter(clock), new RateHistory()];
  return {
    record,
    look: (atMs, term = 1n) => record.add({ term, servedMs: atMs, tally: meter.read(), members: [] }, atMs),
    write: (ms) => meter.time("write", clock.now() - ms, Promise.resolve()),
  };
}

test("rates and percentiles are those of the last interval", async () => {
  const { record, look, write } = measured();
  await write(9000);
  look(0);

  for (let count = 0; count < 100; count += 1) await write(count < 98 ? 0.7 : 400);
  look(100);
  look(2000);

  expect(record.rates).toMatchObject({
    write: { perSecond: 50, medianMs: expect.closeTo(0.755), p99Ms: 375 },
    read: { perSecond: 0, medianMs: undefined },
  });
});

test("a new server or a long pause leaves a gap, and the history keeps five minutes", () => {
  const { record, look } = measured();
  for (let second = 0; second <= 1000; second += 1) look(1000 * second);
  expect(record.history).toHaveLength(300);

  look(1_001_000, 2n);
  expect(record.rates).toBeUndefined();
  look(1_100_000, 2n);
  expect([record.rates, record.history.length]).toEqual([undefined, 200]);
});

test("figures are rounded before they get their unit", () => {
  expect([0.04, 12.34, 999.7, 12_345, 999_999, undefined].map(formatRate)).toEqual([
    "0.04",
    "12",
    "1k",
    "12.3k",
    "1M",
    "-",
  ]);
  expect([0.0412, 0.999, 1234].map(formatLatency)).toEqual(["41 µs", "1 ms", "1.2 s"]);
  expect([0.99999, 1].map(formatShare)).toEqual(["99.9 %", "100 %"]);
});
