/*
 * Reads of more data than the cache holds, beside LevelDB with a cache of the same size.
 *
 * Both stores are filled in random order, closed and opened again, and every run draws new keys. The kernel's page cache holds the files of
 * both. The rows "past the page cache" show ours as it reads a shared disk; LevelDB has no such mode, and still reads from memory there.
 */
import { SeededRandom } from "@holdfast/memory-ports/seeded-random";
import { measureRow, ratePerSecond, type Row } from "../contest.ts";
import { withDirectory } from "../scratch.ts";
import { seededBytes } from "../seeded.ts";
import type { ReadsSizes } from "../sizes.ts";
import { type MeasuredStore, openClassicLevel, openHoldfast, reopenHoldfast } from "./stores.ts";
import { KEY_BYTES, VALUE_BYTES } from "./workload.ts";

const PEER = "classic-level";
const BATCH_ITEMS = 1000;
const RANGE_ITEMS = 100;
const READERS = 16;

/** Items with the keys of the numbers below `count`. */
interface Content {
  readonly count: number;
  readonly numberedKey: (number: number) => Buffer;
}

/** A row: one kind of read. */
interface Reading {
  readonly row: string;
  readonly unit: string;
  readonly readers: number;
  /** Part of `gets` that a run makes. */
  readonly share: number;
  /** True: it asks for keys that no store has. */
  readonly isAbsent?: boolean;
  readonly goal: number;
  /** Resolves with something falsy if nothing was found. */
  readonly read: (store: MeasuredStore, key: Buffer) => Promise<unknown>;
}

const GET: Reading = {
  row: "random get",
  unit: "items/s",
  readers: 1,
  share: 1,
  goal: 1,
  read: (store, key) => store.get(key),
};

const READINGS: readonly Reading[] = [
  GET,
  { ...GET, row: `random get, ${READERS} at a time`, readers: READERS, goal: 2 },
  {
    ...GET,
    row: `range of ${RANGE_ITEMS} items`,
    unit: "ranges/s",
    share: 1 / 20,
    read: (store, key) => store.countFrom(key, RANGE_ITEMS),
  },
  { ...GET, row: "get, absent", isAbsent: true, goal: 2 },
];

/** Measures the reads rows. */
export async function measureReads(sizes: ReadsSizes, runs: number): Promise<readonly Row[]> {
  return [...(await shortKeyRows(sizes, runs)), await urlRow(sizes, runs)];
}

function shortKeyRows(sizes: ReadsSizes, runs: number): Promise<readonly Row[]> {
  const { cacheBytes, gets } = sizes;
  const content = { count: sizes.items, numberedKey: shortKeyOf };
  return withDirectory(async (directory) => {
    await fill(openHoldfast(sizes.volumeBytes)(directory), content);
    await fill(openClassicLevel(directory), content);
    const rows: Row[] = [];
    for (const usesPageCache of [true, false])
      await withStore(reopenHoldfast(directory, { cacheBytes, usesPageCache }), (ours) =>
        withStore(openClassicLevel(directory, cacheBytes), async (peer) => {
          for (const reading of READINGS) {
            const run = { content, reading, gets: usesPageCache ? gets : gets / 5 };
            const named = usesPageCache
              ? { row: reading.row, goals: { [PEER]: reading.goal } }
              : { row: `${reading.row}, past the page cache` };
            const sides = { ours: measureOf(ours, run), peers: { [PEER]: measureOf(peer, run) } };
            rows.push(
              await measureRow({ ...named, ...sides, unit: reading.unit, isLowerBetter: false, runs }),
            );
          }
        }),
      );
    return rows;
  });
}

function urlRow({ urls: count, cacheBytes, gets, volumeBytes }: ReadsSizes, runs: number): Promise<Row> {
  const withMeasure = (
    numberedKey: Content["numberedKey"],
    use: (measure: () => Promise<number>) => Promise<Row>,
  ): Promise<Row> =>
    withDirectory(async (directory) => {
      const content = { count, numberedKey };
      await fill(openHoldfast(volumeBytes)(directory), content);
      return withStore(reopenHoldfast(directory, { cacheBytes }), async (store) => {
        // Longer keys take more blocks, and random reads would need longer to bring those into the page cache.
        if ((await store.countByPages()) !== count) throw new Error("a store has lost items");
        return use(measureOf(store, { content, reading: GET, gets }));
      });
    });
  const row = "random get, URLs that share 30 bytes";
  return withMeasure(urlOf, (ours) =>
    withMeasure(shortKeyOf, (short) =>
      measureRow({
        row,
        unit: GET.unit,
        isLowerBetter: false,
        runs,
        ours,
        peers: { [`keys of ${KEY_BYTES} bytes`]: short },
      }),
    ),
  );
}

/** Each call is a run with new keys; all stores get the same sequence of them. */
function measureOf(
  store: MeasuredStore,
  run: { readonly content: Content; readonly reading: Reading; readonly gets: number },
): () => Promise<number> {
  const { count, numberedKey } = run.content;
  const { readers, share, read, isAbsent = false } = run.reading;
  let drawnCount = 0;
  const draw = (): Buffer => {
    drawnCount += 1;
    return numberedKey((scatter(drawnCount) % count) + (isAbsent ? count : 0));
  };
  return () => {
    const keys = Array.from({ length: Math.ceil(run.gets * share) }, draw);
    const reader = async (): Promise<void> => {
      for (let key = keys.pop(); key !== undefined; key = keys.pop())
        if (Boolean(await read(store, key)) === isAbsent)
          throw new Error(`a store is wrong about ${key.toString("hex")}`);
    };
    return ratePerSecond(
      keys.length,
      async () => void (await Promise.all(Array.from({ length: readers }, reader))),
    );
  };
}

function fill(opening: Promise<MeasuredStore>, { count, numberedKey }: Content): Promise<void> {
  const random = new SeededRandom(count);
  return withStore(opening, async (store) => {
    for (let from = 0; from < count; from += BATCH_ITEMS) {
      const length = Math.min(BATCH_ITEMS, count - from);
      await store.putBatch(
        Array.from({ length }, (_, index) => ({
          key: numberedKey(from + index),
          value: seededBytes(random, VALUE_BYTES),
        })),
      );
    }
  });
}

async function withStore<T>(
  opening: Promise<MeasuredStore>,
  use: (store: MeasuredStore) => Promise<T>,
): Promise<T> {
  const store = await opening;
  try {
    return await use(store);
  } finally {
    await store.close();
  }
}

function shortKeyOf(number: number): Buffer {
  const key = Buffer.allocUnsafe(KEY_BYTES);
  for (let at = 0; at < KEY_BYTES; at += 4) key.writeUInt32BE(scatter(number * KEY_BYTES + at), at);
  return key;
}

function urlOf(number: number): Buffer {
  return Buffer.from(`https://www.example.org/pages/${scatter(number).toString(16)}/${number}`);
}

/** A permutation of the 32-bit numbers that looks random. */
function scatter(number: number): number {
  const mixed = Math.imul(number ^ (number >>> 16), 0x85ebca6b);
  const again = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return (again ^ (again >>> 16)) >>> 0;
}
