import { ASIDE_LEVEL, ManifestView } from "@holdfast/compaction/internal";
import { BLOCK_BYTES, deviceWith, MIB, utf8 } from "@holdfast/environment/internal";
import { ManualClock, MemoryDevice } from "@holdfast/memory-ports";
import { type SegmentRef, SegmentWriter, seqOfCuts } from "@holdfast/segment";
import { expect, test } from "vitest";
import {
  type ChangedEntry,
  DatasetPort,
  Lifetimes,
  Past,
  OpenSegments,
  PastItems,
  ReadCacheBudget,
  type PastPorts,
  userKey,
} from "@holdfast/item-store/internal";
import { Dataset } from "../src/handles/dataset.ts";
import type { DatasetStore } from "../src/handles/dataset-store.ts";

type Row = readonly [key: string, cut: number, value?: string];

const DESTROYED = { code: "ERR_HOLDFAST_SNAPSHOT_DESTROYED" };

/** Segments that the test lays out, and a server that knows each base under the number of its cut. */
class Store {
  readonly destroyed = new Set<string>();
  readBytes = 0;
  onManifest = (): void => {};
  onTurn = (): void => {};
  readonly #device = new MemoryDevice(8 * MIB);
  #manifest = { version: 0n, view: ManifestView.EMPTY };
  #start = 1n;

  async segment(level: number, rows: readonly Row[]): Promise<SegmentRef> {
    const extent = { start: this.#start, lengthBlocks: 32 + (rows.length >> 4) };
    const writer = new SegmentWriter({
      device: this.#device,
      fsid: 1n,
      writer: 1n,
      term: 1n,
      id: extent.start,
      level,
      extent,
      hasCuts: true,
    });
    for (const [key, cut, value] of rows)
      writer.add(
        userKey(1n, utf8.encode(key)),
        seqOfCuts({ cut, since: cut }),
        value === undefined ? undefined : utf8.encode(value),
      );
    this.#start += BigInt(extent.lengthBlocks);
    return await writer.finish();
  }

  commit(...refs: readonly SegmentRef[]): void {
    this.#manifest = { version: this.#manifest.version + 1n, view: ManifestView.of(refs) };
  }

  overwrite({ extent: { start, lengthBlocks } }: SegmentRef): void {
    this.#device.bytes.fill(7, Number(start) * BLOCK_BYTES, (Number(start) + lengthBlocks) * BLOCK_BYTES);
  }

  /** A reader with empty caches. */
  open(): Dataset {
    const device = deviceWith(this.#device, {
      read: (offsetBytes, into) => {
        this.readBytes += into.length;
        return this.#device.read(offsetBytes, into);
      },
    });
    const ports: Pick<PastPorts, "open" | "manifest"> = {
      open: async ({ name }) =>
        this.destroyed.has(name)
          ? undefined
          : { guid: name, cut: Number(name), manifestVersion: this.#manifest.version },
      manifest: async () => {
        this.onManifest();
        return this.#manifest;
      },
    };
    const clock = Object.assign(new ManualClock(), { yield: async () => this.onTurn() });
    const past = new Past({
      lifetimes: Lifetimes.NONE,
      ports: ports as PastPorts,
      items: new PastItems(new OpenSegments({ device, fsid: 1n, budget: new ReadCacheBudget() })),
      clock,
      check: () => {},
    });
    return new Dataset(new DatasetPort({ past } as DatasetStore, { id: 1n, name: "main" }));
  }
}

function manyRows(count: number, cutOf: (index: number) => number = () => 0): Row[] {
  return Array.from({ length: count }, (_, index) => [`k${100_000 + index}`, cutOf(index), "v".repeat(100)]);
}

async function listed(entries: AsyncIterable<ChangedEntry>): Promise<string[]> {
  const lines: string[] = [];
  for await (const { key, value } of entries)
    lines.push(utf8.decode(key) + (value ? `=${utf8.decode(value)}` : ""));
  return lines;
}

test("the greatest cut below the snapshot wins, and among equal ones the row that was set aside (V4)", async () => {
  const store = new Store();
  const aside = await store.segment(1, [
    ["a", 1],
    ["b", 0, "older"],
  ]);
  const live = await store.segment(2, [
    ["a", 1, "deleted"],
    ["b", 1, "right"],
    ["c", 2, "later"],
  ]);
  store.commit({ ...aside, level: ASIDE_LEVEL, order: 3n }, live);
  const snapshot = store.open().at("2");

  expect(await listed(snapshot.scan())).toEqual(["b=right"]);
  expect(await snapshot.getMany(["a", "b", "c"])).toEqual([undefined, utf8.encode("right"), undefined]);
});

test("rows of a received segment count with the cut of its reference", async () => {
  const store = new Store();
  const received = await store.segment(0, [
    ["a", 0, "received"],
    ["b", 0],
  ]);
  store.commit(
    { ...received, cuts: { max: 5, isFixed: true } },
    await store.segment(1, [
      ["a", 3, "own"],
      ["b", 3, "own"],
    ]),
  );
  const past = store.open();

  expect(await listed(past.at("5").scan())).toEqual(["a=own", "b=own"]);
  expect(await listed(past.at("6").scan())).toEqual(["a=received"]);
  expect(await past.at("6").get("b")).toBeUndefined();
  expect(await listed(past.changes({ from: "5", to: "6" }))).toEqual(["a=received", "b"]);
});

test("a thousandth of the items, merged among older and newer ones, costs less than a tenth of the bytes (V12)", async () => {
  const store = new Store();
  const segment = await store.segment(
    1,
    manyRows(20_000, (index) => (index % 1000 === 500 ? 1 : 2 * (index % 2))),
  );
  store.commit(segment);

  expect(await listed(store.open().changes({ from: "1", to: "2" }))).toHaveLength(20);
  expect(store.readBytes).toBeLessThan((segment.extent.lengthBlocks * BLOCK_BYTES) / 10);
  store.readBytes = 0;
  expect(await listed(store.open().changes({ from: "3", to: "4" }))).toEqual([]);
  expect(store.readBytes).toBe(0);
  expect(await store.open().estimateChanges({ from: "1", to: "2" })).toEqual({
    itemCount: 20,
    sizeBytes: 20 * 107,
  });
  expect((await store.open().estimateChanges({ to: "2" })).itemCount / 10_000).toBeCloseTo(1, 1);
});

test("a segment of later writes is not opened (V12)", async () => {
  const store = new Store();
  store.commit(
    await store.segment(
      1,
      manyRows(2, (index) => 2 + index),
    ),
  );

  expect(await listed(store.open().changes({ from: "1", to: "2" }))).toEqual([]);
  expect(await listed(store.open().at("2").scan())).toEqual([]);
  expect(store.readBytes).toBe(0);
});

test.each([false, true])(
  "a scan whose segment is used again gives each key once (reverse: %s)",
  async (isReverse) => {
    const store = new Store();
    const rows = manyRows(6000);
    const first = await store.segment(1, rows);
    store.commit(first);
    const scan = store.open().at("1").scan({ reverse: isReverse });
    await scan.next();

    store.commit(await store.segment(2, rows));
    store.overwrite(first);

    const lines = rows.map(([key, , value]) => `${key}=${value}`);
    expect(await listed(scan)).toEqual((isReverse ? lines.toReversed() : lines).slice(1));
  },
);

test("a scan whose snapshot is destroyed and freed fails, and does not end early", async () => {
  const store = new Store();
  const segment = await store.segment(1, manyRows(6000));
  store.commit(segment);
  const scan = store.open().at("1").scan();
  await scan.next();

  store.destroyed.add("1");
  store.commit();
  store.overwrite(segment);

  await expect(listed(scan)).rejects.toMatchObject(DESTROYED);
});

test.each(["1", "2"])("a manifest from after the destruction of base %s is not read", async (name) => {
  const store = new Store();
  store.commit(await store.segment(1, [["deleted", 1]]));
  store.onManifest = () => {
    store.destroyed.add(name);
    store.commit();
  };

  await expect(listed(store.open().changes({ from: "#1", to: "2" }))).rejects.toMatchObject(DESTROYED);
});

test("a damaged segment ends the read, also while the manifest keeps changing", async () => {
  const store = new Store();
  const segment = await store.segment(1, [["a", 0, "1"]]);
  store.commit(segment);
  store.overwrite(segment);

  await expect(store.open().at("1").get("a")).rejects.toMatchObject({
    code: "ERR_HOLDFAST_MANIFEST_DAMAGED",
  });
  store.onManifest = () => store.commit(segment);
  await expect(store.open().at("1").get("a")).rejects.toMatchObject({ code: "ERR_HOLDFAST_SEGMENT_STALE" });
});

test("changes fail at a damaged segment that was opened ahead, and do not end early", async () => {
  const store = new Store();
  const [first, second] = [await store.segment(1, [["a", 1]]), await store.segment(1, [["b", 1]])];
  store.commit(first, second);
  store.overwrite(second);

  await expect(listed(store.open().changes({ from: "1", to: "2" }))).rejects.toMatchObject({
    code: "ERR_HOLDFAST_MANIFEST_DAMAGED",
  });
});

test("a scan that finds nothing in segment after segment can be cancelled", async () => {
  const store = new Store();
  store.commit(await store.segment(1, [["a", 0]]), await store.segment(1, [["b", 0]]));
  const aborter = new AbortController();
  store.onTurn = () => aborter.abort();

  await expect(listed(store.open().at("1").scan({ signal: aborter.signal }))).rejects.toThrow("cancelled");
});
