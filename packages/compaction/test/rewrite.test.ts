import { type Key, packKey } from "@holdfast/wire-format/internal";
import { expect, test } from "vitest";
import {
  type CompactionResult,
  applyResult,
  ManifestView,
  occupiedBlocks,
  Rewrites,
  runCompaction,
} from "../src/internal.ts";
import { refOf } from "./picture.ts";
import { Store, type Write, present } from "./store.ts";

const numberedKey = (number: number): Key =>
  packKey({ zone: 2, first: 1n, type: 1, second: BigInt(number), third: 0n, fourth: 0 });

/** Every `step`th key of a range, with a value of 8 KiB or deleted. */
function items(
  range: { from: number; count: number; step?: number },
  seq: bigint,
  isDeleted = false,
): Write[] {
  return Array.from({ length: range.count }, (_, index) => ({
    key: numberedKey(range.from + index * (range.step ?? 1)),
    seq,
    value: isDeleted ? undefined : new Uint8Array(8192).fill(Number(seq)),
  }));
}

const WISHES = { blocksMax: 2000, leastShare: 0, segmentBlocks: 1024 };

async function usedBlocks({ manifest }: Store): Promise<number> {
  const refs = await manifest.list();
  return refs.reduce((blocks, { extent }) => blocks + occupiedBlocks(extent.lengthBlocks), 0);
}

/** Rewrites until nothing is to be won; returns how many there were. */
async function rewriteAll(store: Store): Promise<number> {
  for (let count = 0; ; count += 1) {
    const plan = await store.planRewrite(WISHES);
    if (plan === undefined) return count;
    if (count > 100) throw new Error("rewriting does not come to an end");
    const inputs = plan.upper.reduce((blocks, { extent }) => blocks + extent.lengthBlocks, 0);
    const before = await usedBlocks(store);
    const { outputs } = await store.complete(store.start(plan));
    const written = outputs.reduce((blocks, { extent }) => blocks + extent.lengthBlocks, 0);
    expect(written).toBeLessThanOrEqual(inputs);
    expect(await usedBlocks(store)).toBeLessThanOrEqual(before);
  }
}

test("when everything was deleted, rewrites alone leave nothing, however small the room is that they have", async () => {
  const store = new Store();
  for (let part = 0; part < 6; part += 1) await store.record(items({ from: part * 40, count: 40 }, 1n));
  await store.record(items({ from: 0, count: 240 }, 2n, true));

  const count = await rewriteAll(store);

  expect(count).toBeGreaterThan(0);
  expect(await store.manifest.list()).toEqual([]);
});

test("the same items written for ever take the room of one version", async () => {
  const store = new Store();
  for (let round = 1; round <= 12; round += 1)
    await store.record(items({ from: 0, count: 40 }, BigInt(round)));

  await rewriteAll(store);

  expect((await store.manifest.list()).map(({ itemCount, seqMax }) => [itemCount, seqMax])).toEqual([
    [40, 12n],
  ]);
});

test("a few deletions in every segment come free, too, when neighbours are written into fewer chunks", async () => {
  const store = new Store();
  for (let part = 0; part < 8; part += 1) await store.record(items({ from: part * 40, count: 40 }, 1n));
  const before = await usedBlocks(store);
  await store.record(items({ from: 0, count: 64, step: 5 }, 2n, true));

  await rewriteAll(store);

  expect(await usedBlocks(store)).toBeLessThan(before * 0.9);
  expect((await store.content()).size).toBe(320 - 64);
});

test("what nothing hides is not written twice: its inputs stay, and are left alone until something newer comes", async () => {
  const store = new Store();
  await store.record(items({ from: 0, count: 40, step: 2 }, 1n));
  await store.record(items({ from: 1, count: 40, step: 2 }, 2n));
  const before = await store.manifest.list();

  const plan = present(await store.planRewrite(WISHES));
  const result = await store.complete(store.start(plan));

  expect(result).toMatchObject({ isKept: true, outputs: [] });
  expect(await store.manifest.list()).toEqual(before);
  expect(await rewriteAll(store)).toBeLessThanOrEqual(1);
  expect((await store.content()).size).toBe(80);
});

test("a result that keeps its inputs and brings outputs is refused", async () => {
  const store = new Store();
  await store.record(items({ from: 0, count: 40 }, 1n));
  await store.record(items({ from: 0, count: 40 }, 2n));
  const job = store.start(present(await store.planRewrite(WISHES)));
  const result: CompactionResult = await runCompaction(job, store.ports);
  const outputs = job.upper.map((ref) => ({ ...ref, id: present(job.outputs[0]).id }));

  await expect(applyResult(store.manifest, job, { ...result, outputs, isKept: true })).rejects.toMatchObject({
    code: "ERR_HOLDFAST_COMPACTION_REFUSED",
  });
});

test("a long segment that was deleted altogether goes where there is no room for one of its length", async () => {
  const store = new Store();
  await store.record(items({ from: 0, count: 80 }, 1n));
  await store.record(items({ from: 0, count: 80 }, 2n, true));

  const plan = present(await store.planRewrite({ ...WISHES, roomBlocks: 0 }));
  await store.complete(store.start(plan));

  expect((await store.manifest.list()).map(({ seqMax }) => seqMax)).toEqual([2n]);
});

test("what turned out to need more room than there was is looked at again when there is more, and not before", async () => {
  const store = new Store();
  await store.record(items({ from: 0, count: 80 }, 1n));
  // As many keys as are there, but only half of them are the same.
  await store.record(items({ from: 40, count: 40 }, 2n));
  await store.record(items({ from: 0, count: 40, step: 2 }, 3n, true));
  const tight = { ...WISHES, roomBlocks: 64 };

  for (let plan = await store.planRewrite(tight); plan !== undefined; plan = await store.planRewrite(tight))
    await store.complete(store.start(plan));
  const before = await usedBlocks(store);

  expect(await rewriteAll(store)).toBeGreaterThan(0);
  expect(await usedBlocks(store)).toBeLessThan(before);
});

test("of pieces that were written at once each goes by itself, where there is no room for all of them", async () => {
  const store = new Store();
  await store.record(items({ from: 0, count: 28 }, 1n));
  await store.record(items({ from: 28, count: 28 }, 2n));
  await store.complete(store.start(present(await store.planRewrite(WISHES)), 64));
  const pieces = await store.manifest.list();
  await store.record(items({ from: 0, count: 56 }, 3n, true));
  const small = { ...WISHES, blocksMax: 64 };

  for (let plan = await store.planRewrite(small); plan !== undefined; plan = await store.planRewrite(small))
    await store.complete(store.start(plan));

  expect(pieces.length).toBeGreaterThan(1);
  expect(new Set(pieces.map(({ order }) => order)).size).toBe(1);
  expect(await store.manifest.list()).toEqual([]);
});

test("deletions that were rewritten in vain do not fill a volume for ever once the items below them are gone", async () => {
  const store = new Store();
  const even = { from: 0, count: 40, step: 2 };
  await store.record(items(even, 1n));
  await store.record(items(even, 2n, true));
  // These seem to hide the first deletions, and share no key with them.
  await store.record(items({ from: 1, count: 80, step: 2 }, 3n, true));
  const outcomes: boolean[] = [];

  for (let count = 0; count < 10; count += 1) {
    const plan = await store.planRewrite({ ...WISHES, roomBlocks: 64 });
    if (plan !== undefined) outcomes.push((await store.complete(store.start(plan))).isKept);
  }

  expect(outcomes).toEqual([true, false, false, false]);
  expect(await store.manifest.list()).toEqual([]);
});

test.each([
  [[4n, 3n, 2n, 1n], 2],
  [[4n, 3n, 3n, 1n], undefined],
])(
  "a rewrite does not split segments of one age at the edge of the 4,096 that it examines (%#)",
  { tags: "long" },
  (orders, count) => {
    const refs = Array.from({ length: 4098 }, (_, index) => ({
      ...refOf("a.a", 0, BigInt(index + 1)),
      order: orders[index - 4094] ?? BigInt(5000 - index),
      first: numberedKey(index),
      last: numberedKey(index),
    }));
    const [rewrites, view] = [new Rewrites(), ManifestView.of(refs)];
    const busyIds = new Set(refs.slice(0, -4).map(({ id }) => id));
    const plan = () => rewrites.plan(view, busyIds, [], WISHES)?.upper.length;

    expect([plan(), plan()]).toEqual([count, count]);
  },
);
