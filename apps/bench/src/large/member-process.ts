/*
 * A member that takes the orders of the large suite, several at a time.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "@holdfast/memory-ports/seeded-random";
import { type Dataset, openVolume, type Volume } from "holdfast";
import { parentGone } from "../parent.ts";
import { ratePerSecond } from "../contest.ts";
import { itemOf, numberedKey, type Order, shuffledAt } from "./work.ts";

const BATCH_ITEMS = 1000;

/** An import is timed in so many equal parts. */
const PARTS = 10;

/** Shorter imports show no progress. */
const PROGRESS_ITEMS_MIN = 1_000_000;

const random = new SeededRandom(1);
let volume: Volume | undefined;
let dataset: Dataset;

process.on("message", ({ id, order }: { id: number; order: Order }) => {
  // A failure ends this process, which fails the suite.
  void obey(order).then((figures) => process.send?.({ id, figures }));
});
await parentGone();
await volume?.close();

async function obey(order: Order): Promise<readonly number[]> {
  switch (order.type) {
    case "open": {
      const startMs = performance.now();
      volume = await openVolume(order.url);
      dataset = await volume.dataset();
      await dataset.get(numberedKey(0));
      return [performance.now() - startMs];
    }
    case "import":
      return await importAll(order);
    case "get":
      return [await getAtRandom(order)];
    case "churn":
      return [await churn(order)];
    case "compute": {
      const endMs = performance.now() + order.durationMs;
      while (performance.now() < endMs) random.u32();
      return [];
    }
    case "memory":
      return [process.resourceUsage().maxRSS / 1024];
  }
}

/** The rate of each part. */
async function importAll({ count, isShuffled }: Order & { type: "import" }): Promise<readonly number[]> {
  const rates: number[] = [];
  for (let part = 0; part < PARTS; part += 1) {
    const [from, to] = [Math.floor((count * part) / PARTS), Math.floor((count * (part + 1)) / PARTS)];
    const rate = await ratePerSecond(to - from, async () => {
      for (let start = from; start < to; start += BATCH_ITEMS) {
        const length = Math.min(BATCH_ITEMS, to - start);
        await dataset.batch(
          Array.from({ length }, (_, index) =>
            itemOf(isShuffled ? shuffledAt(start + index, count) : start + index),
          ),
        );
      }
    });
    rates.push(rate);
    if (count < PROGRESS_ITEMS_MIN) continue;
    const levels = (await volume?.status())?.levels.join(" ");
    const memory = Math.round(process.memoryUsage.rss() / 2 ** 20);
    process.stderr.write(`${to} of ${count} items, ${Math.round(rate)}/s, ${memory} MiB, levels ${levels}\n`);
  }
  return rates;
}

function getAtRandom({ count, gets, outstanding }: Order & { type: "get" }): Promise<number> {
  let leftCount = gets;
  const read = async (): Promise<void> => {
    while (leftCount > 0) {
      leftCount -= 1;
      const number = random.u32() % count;
      const value = await dataset.get(numberedKey(number));
      if (value === undefined || Buffer.from(value).readUInt32LE() !== number)
        throw new Error(`item ${number} is lost or wrong`);
    }
  };
  return ratePerSecond(gets, async () => {
    await Promise.all(Array.from({ length: outstanding }, read));
  });
}

/** Imports random keys, which keep merges busy; gives the rate. */
async function churn({
  prefix,
  batchItems,
  durationMs,
  itemsPerSecond = Infinity,
}: Order & { type: "churn" }): Promise<number> {
  const startMs = performance.now();
  let count = 0;
  for (; performance.now() - startMs < durationMs; count += batchItems) {
    const earlyMs = startMs + (1000 * count) / itemsPerSecond - performance.now();
    if (earlyMs > 0) await sleep(earlyMs);
    await dataset.batch(Array.from({ length: batchItems }, () => itemOf(random.u32(), prefix)));
  }
  return (1000 * count) / (performance.now() - startMs);
}
