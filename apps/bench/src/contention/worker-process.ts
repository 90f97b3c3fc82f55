/*
 * One of the processes that contend: a member of the volume and a client of Redis. Any error ends it, and so the suite.
 */
import { WatchError } from "@redis/client";
import { type Dataset, HoldfastError, openVolume } from "holdfast";
import { parentGone, say } from "../parent.ts";
import { nextTurn } from "../contest.ts";
import { connectRedis } from "../peers/redis.ts";
import type { Order, Outcome } from "./orders.ts";

/** How long closing the volume may take. */
const CLOSE_MS = 10_000;

/** Each begins with another byte, so each is under another lock. */
const FIVE_KEYS = ["a", "b", "c", "d", "e"];

const VALUE = "v".repeat(100);

type Step = (dataset: Dataset, key: string, index: number) => Promise<void>;

const STEPS: Readonly<Record<Order["work"], Step>> = {
  put: (dataset, prefix, index) => dataset.put(`${prefix}${index}`, VALUE),
  count: (dataset, key) =>
    dataset.transaction(async (transaction) => {
      transaction.put(key, String(Number(decoder.decode(await transaction.get(key))) + 1));
    }),
  async "count-in-redis"(_, key) {
    if (redis === undefined) throw new Error("this process has no connection to Redis");
    // Sent together, so that an attempt takes two round trips and not three.
    const [, value] = await Promise.all([redis.watch(key), redis.get(key)]);
    await redis
      .multi()
      .set(key, String(Number(value) + 1))
      .exec();
  },
  "write-five": (dataset, _, index) =>
    dataset.batch(FIVE_KEYS.map((key) => ({ key, value: `${process.pid}:${index}` }))),
  async "read-five"(dataset) {
    const seen = await dataset.transaction(async (transaction) => {
      const values = new Set<string>();
      for (const key of FIVE_KEYS) values.add(decoder.decode(await transaction.get(key)));
      return values;
    });
    if (seen.size > 1) throw new Error(`keys that are written together were read as ${[...seen].join(", ")}`);
    await nextTurn();
  },
};

const decoder = new TextDecoder();
const [url = "", redisUrl] = process.argv.slice(2);
const volume = await openVolume(url);
const redis = redisUrl === undefined ? undefined : await connectRedis(redisUrl);
process.on("message", (line: string) => {
  obey(JSON.parse(line) as Order).then(
    (outcome) => say(JSON.stringify(outcome)),
    (error: unknown) => {
      process.stderr.write(`${String(error)}\n`);
      process.exit(1);
    },
  );
});
say("ready");
await parentGone();
setTimeout(() => process.exit(1), CLOSE_MS).unref();
await redis?.close();
await volume.close();
process.exit();

async function obey({ work, dataset: name, key, durationMs }: Order): Promise<Outcome> {
  const dataset = await volume.dataset(name);
  const startMs = performance.now();
  let [count, tookMs, worstMs] = [0, 0, 0];
  while (tookMs < durationMs) {
    await untilDone(() => STEPS[work](dataset, key, count));
    const callMs = performance.now() - startMs - tookMs;
    count += 1;
    tookMs += callMs;
    worstMs = Math.max(worstMs, callMs);
  }
  return { count, tookMs, worstMs };
}

/** Repeats a call that lost to others. It ends at the latest when their time is over. */
async function untilDone(call: () => Promise<void>): Promise<void> {
  for (;;) {
    try {
      return await call();
    } catch (error) {
      const isConflict = error instanceof HoldfastError && error.code === "ERR_HOLDFAST_CONFLICT";
      if (!isConflict && !(error instanceof WatchError)) throw error;
    }
  }
}
