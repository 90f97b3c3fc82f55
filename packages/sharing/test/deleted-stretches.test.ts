/* Reads begin behind the deletions that earlier reads have passed, and miss no item by that. */
import { SeededRandom } from "@holdfast/memory-ports";
import { expect, test, vi } from "vitest";
import { datasetRange, type Scan } from "@holdfast/item-store/internal";
import { contents, DATASET, key, openMember, Server, text } from "./world.ts";
import type { ItemStore } from "../src/internal.ts";

const WHOLE = datasetRange(DATASET);

const nameOf = (number: number): string => `k${10_000 + number}`;

async function write(store: ItemStore, from: number, to: number, value?: string): Promise<void> {
  for (let start = from; start < to; start += 500)
    await store.transact(
      Array.from({ length: Math.min(500, to - start) }, (_, at) => ({
        key: key(nameOf(start + at)),
        value: value === undefined ? undefined : text(value),
      })),
    );
}

test.each([false, true])(
  "a queue is not read through its deletions each time; reverse: %s",
  async (isReverse) => {
    const server = new Server();
    const { store } = openMember(server, 11n);
    await write(store, 0, 3000, "1");
    await store.flush();
    await write(store, isReverse ? 50 : 0, isReverse ? 3000 : 2950);
    // A scan yields after about 8,000 rows, so the yields measure its work.
    const yields = vi.spyOn(server.clock, "yield");
    let yieldsCount = 0;

    for (let taken = 0; taken < 50; taken += 1) {
      const next = isReverse ? 49 - taken : 2950 + taken;
      yields.mockClear();
      expect(await contents(store, WHOLE, { limit: 1, isReverse })).toEqual([[nameOf(next), "1"]]);
      yieldsCount += yields.mock.calls.length;
      await write(store, next, next + 1);
    }

    expect(yieldsCount).toBeLessThanOrEqual(2);
  },
);

test("a scan of an earlier read view sees the items that a later read has found deleted", async () => {
  const { store } = openMember(new Server(), 11n);
  await write(store, 0, 100, "1");
  const scan: Scan = { range: WHOLE, isReverse: false, isLiving: true, pageItemsMax: 1 };
  let readView: Scan["readView"];
  await store.scanLiving({ ...scan, onMoment: (taken) => void (readView = taken) }).next();
  await write(store, 0, 99);
  expect(await contents(store, WHOLE)).toEqual([[nameOf(99), "1"]]);

  const first = await store.scanLiving({ ...scan, readView }).next();

  expect(first.value).toMatchObject([{ key: key(nameOf(0)) }]);
});

test.each([1, 2, 3])(
  "reads among deletions, writes of two members and merges miss nothing: seed %i",
  async (seed) => {
    const [server, random] = [new Server(), new SeededRandom(seed)];
    const below = (count: number): number => random.u32() % count;
    const [one, two] = [openMember(server, 11n).store, openMember(server, 12n).store];
    const values = Array.from<string | undefined>({ length: 300 });
    const change = async (store: ItemStore, from: number, to: number, value?: string): Promise<void> => {
      await write(store, from, to, value);
      values.fill(value, from, to);
    };
    for (let step = 0; step < 400; step += 1) {
      const [store, at, choice] = [below(12) === 0 ? two : one, below(300), below(24)];
      if (choice < 4) await change(store, at, at + 1, String(step));
      else if (choice < 6) await change(store, 0, at);
      else if (choice < 8) await change(store, at, 300);
      else if (choice < 9) await store.flush();
      else if (choice < 10 && below(3) === 0) await server.compact();
      const [from, to] = [below(2) * below(150), 299 - below(2) * below(150)];
      const [isReverse, limit] = [below(2) === 0, 1 + below(3)];
      const items = values.flatMap((value, n) => (value && from <= n && n <= to ? [[nameOf(n), value]] : []));
      const range = { start: key(nameOf(from)), end: key(nameOf(to)) };

      expect(await contents(one, range, { isReverse, limit }), `step ${step}`).toEqual(
        (isReverse ? items.toReversed() : items).slice(0, limit),
      );
    }
  },
);
