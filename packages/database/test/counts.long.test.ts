/* A count builds no items, and still gives the length of a scan. */
import { SeededRandom } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { all, evictable } from "./stage.ts";

const KEYS_COUNT = 12_000;

/** Three lock ranges. Every seventh key is longer than the head of a row. */
const numberedKey = (number: number): string =>
  `${"abc"[Math.floor((3 * number) / KEYS_COUNT)]}${100_000 + number}${number % 7 === 0 ? "-".repeat(30) : ""}`;

test.each([1, 2])(
  "a count agrees with a scan among deletions, lifetimes and two writers: seed %i",
  async (seed) => {
    const { db, server } = await evictable();
    const [items, other] = [await db.dataset("t", { encoding: "text" }), await server.dataset("t")];
    const random = new SeededRandom(seed);
    const below = (count: number): number => random.u32() % count;
    const model = new Set<number>();
    const change = async (from: number, length: number): Promise<void> => {
      const numbers = Array.from({ length: Math.min(length, KEYS_COUNT - from) }, (_, at) => from + at);
      const [choice, writer] = [length === KEYS_COUNT ? 0 : below(6), below(2) === 0 ? items : other];
      const kind = [
        { value: "1" },
        { value: "1", expiresMs: 3_600_000 },
        { value: "1", ephemeral: true },
        { value: "1", expiresAtMs: Date.now() - 1000 },
      ][choice];
      for (let at = 0; at < numbers.length; at += 1000)
        await writer.batch(
          numbers.slice(at, at + 1000).map((number) => ({ key: numberedKey(number), ...kind })),
        );
      for (const number of numbers) model[choice < 3 ? "add" : "delete"](number);
    };
    await change(0, KEYS_COUNT);
    await items.snapshot("kept");

    for (let step = 0; step < 25; step += 1) {
      await change(below(3) === 0 ? 0 : below(KEYS_COUNT), 1 + below(2) * below(3000));
      for (const limit of [Infinity, 1 + below(3), [1024, 1025, 5120][below(4)] ?? below(9000)]) {
        const from = below(2) * below(KEYS_COUNT);
        const to = Math.min(KEYS_COUNT - 1, from + (below(3) === 0 ? below(1500) : KEYS_COUNT));
        const range = { from: numberedKey(from), to: numberedKey(to), limit, reverse: below(2) === 0 };
        const expected = Math.min([...model].filter((n) => from <= n && n <= to).length, limit);

        expect(
          [
            await items.count(range),
            await other.count(range),
            (await all(items.keys(range))).length,
            await items.transaction((transaction) => transaction.count(range)),
          ],
          `step ${step}`,
        ).toEqual([expected, expected, expected, expected]);
      }
    }
  },
);

test("a long count is of one moment, while batches move items from one end to the other", async () => {
  const { db } = await evictable();
  for (let from = 0; from < KEYS_COUNT; from += 1000)
    await db.batch(Array.from({ length: 1000 }, (_, at) => ({ key: numberedKey(from + at), value: at })));

  for (let round = 0; round < 10; round += 1) {
    const [count] = await Promise.all([
      db.count(),
      db.batch([{ key: numberedKey(round) }, { key: `z${round}`, value: 1 }]),
    ]);
    expect(count).toBe(KEYS_COUNT);
  }
});
