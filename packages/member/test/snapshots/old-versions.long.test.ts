import { BLOCK_BYTES, MIB } from "@holdfast/environment/internal";
import { expect, test } from "vitest";
import type { Dataset, Member } from "../../src/index.ts";
import { MemberWorld } from "../world/member-world.ts";

const VALUE_BYTES = 20_000;
const NO_SPACE = { code: "ERR_HOLDFAST_NO_SPACE" };

/** Puts every `step`th of so many keys, with values that are filled with `mark`. */
async function write(
  dataset: Dataset,
  { count, mark, step = 1 }: { count: number; mark: number; step?: number },
): Promise<void> {
  const value = new Uint8Array(VALUE_BYTES).fill(mark);
  for (let index = 0; index < count; index += step) await dataset.put(`k${1000 + index}`, value);
}

async function marksAt(dataset: Dataset, snapshot: string): Promise<(number | undefined)[]> {
  const marks = [];
  for await (const { value } of dataset.at(snapshot).scan()) marks.push(value[0]);
  return marks;
}

/** How many values the blocks of all segments are worth, in tens. */
async function tensOfValues(member: Member): Promise<number> {
  return Math.round(Number((await member.status()).itemBlocks) / 53);
}

/** "first" has 40 values, "second" 20 others and the present 40 more. All of that is merged. */
async function makeHistory(member: Member): Promise<Dataset> {
  const dataset = await member.createDataset("data");
  await write(dataset, { count: 40, mark: 1 });
  await dataset.snapshot("first");
  await write(dataset, { count: 40, mark: 2, step: 2 });
  await dataset.snapshot("second");
  await write(dataset, { count: 40, mark: 3 });
  for (let flush = 0; flush < 8; flush += 1) {
    await dataset.batch([{ key: "a" }, { key: "z" }]);
    await member.store.flush();
  }
  return dataset;
}

test("destroying frees what no other snapshot sees, also if each process closes at once (V6)", async () => {
  const world = await MemberWorld.format({ sizeBytes: 64 * MIB });
  const once = async <T>(work: (member: Member) => Promise<T>): Promise<T> => {
    const { member } = await world.open();
    return await world.finish(work(member).finally(() => member.close()));
  };
  await once(makeHistory);
  expect(await once(tensOfValues)).toBe(10);

  await once(async (member) => (await member.dataset("data")).destroySnapshot("second"));
  expect(await once(tensOfValues)).toBe(8);
  expect(await once(async (member) => marksAt(await member.dataset("data"), "first"))).toEqual(
    Array(40).fill(1),
  );

  await once(async (member) => (await member.dataset("data")).destroySnapshot("first"));
  expect(await once(tensOfValues)).toBe(4);
});

test("a destroyed dataset gives back the space of its snapshots (V6)", async () => {
  const world = await MemberWorld.format({ sizeBytes: 32 * MIB });
  const only = await world.open();
  await world.finish(makeHistory(only.member));

  await world.finish(only.member.destroyDataset("data", { recursive: true }));
  await world.clock.advance(1000);

  expect(await world.finish(tensOfValues(only.member))).toBe(0);
  await world.close(only);
});

/** Takes snapshots of 150 values until the volume is full, and returns their marks. The second one overwrites every `step`th value. */
async function fillWithSnapshots(dataset: Dataset, step: number): Promise<number[]> {
  const marks: number[] = [];
  const fill = async (): Promise<void> => {
    for (let mark = 1; ; mark += 1) {
      await write(dataset, { count: 150, mark, step: mark === 2 ? step : 1 });
      await dataset.snapshot(`s${mark}`);
      marks.push(mark);
    }
  };
  await expect(fill()).rejects.toMatchObject(NO_SPACE);
  return marks;
}

test.each([
  ["the oldest", 0],
  ["the second", 1],
  ["the newest but one", -2],
])(
  "a volume that is full of snapshots comes to rest, and takes writes when %s is destroyed (V7)",
  async (_which, index) => {
    const world = await MemberWorld.format({ sizeBytes: 32 * MIB });
    const only = await world.open();
    const dataset = await world.finish(only.member.createDataset("data"));
    const marks = await world.finish(fillWithSnapshots(dataset, 1));
    const jobCount = (): number => only.host.events.filter((event) => event === "compaction.started").length;
    await world.clock.advance(5000);
    const jobsAtRest = jobCount();
    await world.clock.advance(10_000);
    expect(jobsAtRest).toBeGreaterThan(0);
    expect(jobCount()).toBe(jobsAtRest);

    const [gone] = marks.splice(index, 1);
    await world.finish(dataset.destroySnapshot(`s${gone}`));
    await world.finish(write(await world.finish(only.member.dataset("main")), { count: 40, mark: 0 }));

    for (const mark of marks)
      expect(await world.finish(marksAt(dataset, `s${mark}`))).toEqual(Array(150).fill(mark));
    expect(only.host.events).not.toContain("compaction.failed");
    await world.close(only);
  },
);

test("on a full volume a snapshot that shares half of its values frees the other half (V6)", async () => {
  // In a larger volume, merges would set aside the values of later snapshots too.
  const world = await MemberWorld.format({ sizeBytes: 30 * MIB });
  const only = await world.open();
  const dataset = await world.finish(only.member.createDataset("data"));
  await world.finish(fillWithSnapshots(dataset, 2));
  const before = await world.finish(only.member.status());

  await world.finish(dataset.destroySnapshot("s2"));
  await world.clock.advance(3000);

  const after = await world.finish(only.member.status());
  // The volume may be full before a merge has set the last of its 75 values aside. Those that were are freed, and only the 150 of s1 stay.
  expect(Number(before.itemBlocks - after.itemBlocks) * BLOCK_BYTES).toBeGreaterThan(60 * VALUE_BYTES);
  expect(Number(after.snapshotBlocks) * BLOCK_BYTES).toBeLessThan(155 * VALUE_BYTES);
  expect(await world.finish(marksAt(dataset, "s1"))).toEqual(Array(150).fill(1));
  await world.close(only);
});

test("a rewrite that a snapshot made futile is tried again when that snapshot is gone (V14)", async () => {
  const world = await MemberWorld.format({ sizeBytes: 32 * MIB });
  const only = await world.open();
  const [data, main] = [
    await world.finish(only.member.createDataset("data")),
    await world.finish(only.member.dataset("main")),
  ];
  await expect(world.finish(write(data, { count: 2000, mark: 1 }))).rejects.toMatchObject(NO_SPACE);
  await world.finish(data.snapshot("full"));
  await world.finish(
    data.batch(Array.from({ length: 200 }, (_, index) => ({ key: `k${1000 + 3 * index}` }))),
  );
  await expect(world.finish(write(main, { count: 100, mark: 2 }))).rejects.toMatchObject(NO_SPACE);

  await world.finish(data.destroySnapshot("full"));

  await expect(world.finish(write(main, { count: 100, mark: 2 }))).resolves.toBeUndefined();
  await world.close(only);
});
