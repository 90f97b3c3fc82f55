import { type CompactionResult, GROUP_OVERLAP_MAX, groupCutOf } from "@holdfast/compaction/internal";
import { MIB, utf8 } from "@holdfast/environment/internal";
import { datasetRange, userKey } from "@holdfast/item-store";
import type { SegmentRef } from "@holdfast/segment";
import type { Key } from "@holdfast/wire-format";
import { expect, test } from "vitest";
import { ModelRun } from "../src/versions/model-run.ts";
import { type Row, VersionedStore } from "../src/versions/versioned-store.ts";

const SEEDS = process.env["SEED"] === undefined ? [1, 2, 3, 4] : [Number(process.env["SEED"])];

function numberedKey(number: number, dataset = 1n): Key {
  return userKey(dataset, utf8.encode(String(10_000 + number)));
}

function upTo(count: number): number[] {
  return Array.from({ length: count }, (_, index) => index + 1);
}

/** Values of this length; without one, deletions. */
function rows(numbers: readonly number[], length?: number): Row[] {
  return numbers.map((number) => ({
    key: numberedKey(number),
    value: length === undefined ? undefined : new Uint8Array(length),
  }));
}

function storeWith(snapshots: readonly number[], all = snapshots): VersionedStore {
  const store = new VersionedStore();
  store.bases.set(1n, { dataset: 1n, snapshots, all });
  return store;
}

/** Key 1 has a value of 10 bytes in snapshots 1 and 2; the merge that replaces it is running. */
async function replacing(): Promise<VersionedStore> {
  const store = storeWith([1, 2]);
  await store.write(rows([1], 10), { cut: 0 });
  await store.write(rows([1], 20), { cut: 2 });
  store.startMerge();
  return store;
}

function rowCount({ view }: VersionedStore): number {
  return view.levels.flat().reduce((sum, { itemCount }) => sum + itemCount, 0);
}

test.each(SEEDS)(
  "snapshots and changes equal a map with history, and groups hold nothing else (SEED=%i) (V1, V2, V6)",
  { tags: "long" },
  async (seed) => {
    await expect(new ModelRun(seed).run()).resolves.toBeUndefined();
  },
);

test.each<[string, (ref: SegmentRef) => Partial<CompactionResult>]>([
  ["came twice", (ref) => ({ aside: [ref, ref] })],
  ["share a block", (ref) => ({ aside: [ref, { ...ref, id: ref.id + 1n }] })],
  ["leaves the extents", (ref) => ({ aside: [{ ...ref, extent: { ...ref.extent, start: 1n } }] })],
  ["belongs to no snapshot", (ref) => ({ aside: [{ ...ref, order: 9n }] })],
  ["behind the end", (ref) => ({ stop: { key: ref.first, rests: [] } })],
])("a result is refused for its old versions: %s (V3)", async (reason, change) => {
  const store = await replacing();

  const finishing = store.finish(0, (result) =>
    Object.assign({}, result, ...(result.aside ?? []).map(change)),
  );

  await expect(finishing).rejects.toThrow(reason);
});

test("what a job sets aside for a snapshot that was destroyed meanwhile is handed down (V5)", async () => {
  const store = await replacing();

  store.bases.set(1n, { dataset: 1n, snapshots: [1], all: [1] });
  await store.settle();

  expect(store.view.groups.segments().map(groupCutOf)).toEqual([1]);
  expect(await store.items.get(store.view, numberedKey(1), 1)).toHaveLength(10);
});

test("overlapping segments of a group are merged (V7)", async () => {
  const store = storeWith([1]);
  await store.write(rows(upTo(24), 10), { cut: 0 });
  for (const number of upTo(12)) {
    await store.write(rows([number, number + 12], 20), { cut: 1 });
    await store.flatten();
  }
  expect(store.view.groups.segments()).toHaveLength(12);

  await store.settle();

  expect(store.view.groups.segments().length).toBeLessThanOrEqual(GROUP_OVERLAP_MAX);
  for (const number of upTo(24))
    expect(await store.items.get(store.view, numberedKey(number), 1)).toHaveLength(10);
});

test("one job sets aside for 256 snapshots, in three blocks each (V8)", { tags: "long" }, async () => {
  const store = storeWith(upTo(256));
  await store.write(rows(upTo(256), 10), { cut: 0 });
  await store.flatten();
  store.startMerge({ level1Segments: 0.5 });
  await store.finish();
  for (const cut of upTo(256)) await store.write(rows([cut], 20), { cut });
  await store.flatten();
  await store.write(rows([0, 257], 20), { cut: 256 });
  await store.flatten();

  store.startMerge({ level1Segments: 0.5 });

  expect((await store.finish())?.aside).toHaveLength(256);
  expect(store.view.groups.blocks).toBe(3 * 256);
});

test("more old versions than a worker holds in memory are all set aside (V8)", { tags: "long" }, async () => {
  const store = storeWith([1]);
  await store.write(rows(upTo(18), MIB), { cut: 0 });
  await store.write(rows(upTo(18)), { cut: 1 });

  await store.flatten();

  for (const number of upTo(18))
    expect((await store.items.get(store.view, numberedKey(number), 1))?.length).toBe(MIB);
});

test(
  "datasets with more snapshots than one job can name are merged by several jobs (V8)",
  { tags: "long" },
  async () => {
    const store = new VersionedStore();
    const datasets = upTo(300).map(BigInt);
    for (const dataset of datasets)
      store.bases.set(dataset, { dataset, snapshots: upTo(256), all: upTo(256) });
    for (const cut of [1, 256])
      await store.write(
        datasets.map((dataset) => ({ key: numberedKey(1, dataset), value: new Uint8Array(cut) })),
        { cut },
      );

    await store.flatten();

    expect(rowCount(store)).toBe(300);
    for (const dataset of datasets)
      expect(await store.items.get(store.view, numberedKey(1, dataset), 2)).toHaveLength(1);
  },
);

test("keys that are put and deleted after a bookmark leave no row (V9)", async () => {
  const store = storeWith([], [1]);
  await store.write(rows(upTo(2000), 10), { cut: 1 });
  await store.write(rows(upTo(2000)), { cut: 2 });

  await store.flatten();

  expect(rowCount(store)).toBe(0);
});

test("deletions rest under their bookmark, and go with it although nothing is written (V10)", async () => {
  const store = storeWith([], [1]);
  await store.write(rows(upTo(2000), 10), { cut: 0 });
  await store.write(rows(upTo(1500)), { cut: 1 });
  await store.flatten();
  expect([rowCount(store), store.view.deepestLevel, await store.keepUp()]).toEqual([2000, 1, false]);

  store.bases.clear();
  await store.settle();

  expect(rowCount(store)).toBe(500);
});

test("a few deletions in a long segment go with their bookmarks, but not at the price of a rewrite for each (V10)", async () => {
  const store = storeWith([], upTo(5));
  await store.write([...rows([0], 300_000), ...rows(upTo(100), 10)], { cut: 0 });
  for (const cut of upTo(4)) await store.write(rows([cut]), { cut });
  await store.flatten();

  const counts = [];
  for (const goneCount of upTo(4)) {
    store.bases.set(1n, { dataset: 1n, snapshots: [], all: upTo(5).slice(goneCount) });
    await store.settle();
    counts.push(rowCount(store));
  }

  expect(counts).toEqual([101, 99, 98, 97]);
});

test("a rewrite frees deleted values under a bookmark, and the deletions stay in the changes (V14)", async () => {
  const store = storeWith([], [1]);
  await store.write(rows(upTo(20), 30_000), { cut: 0 });
  await store.flatten();
  await store.write(rows(upTo(20)), { cut: 1 });

  store.startRewrite();
  await store.finish();
  expect(store.view.blocks).toBe(6);
  await store.flatten();

  const changes = store.items.cursor(store.view, { range: datasetRange(1n), from: 1, to: Infinity });
  const values = [];
  while (await changes.next()) values.push(changes.value);
  expect(values).toEqual(upTo(20).map(() => undefined));
});
