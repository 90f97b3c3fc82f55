import { BTree } from "@holdfast/btree";
import { deviceWith, MIB } from "@holdfast/environment/internal";
import { importMutant } from "@holdfast/mutants";
import * as volume from "@holdfast/volume/internal";
import { NO_BLOCK } from "@holdfast/wire-format";
import { expect, test } from "vitest";
import type { Dataset } from "../../src/index.ts";
import { MemberWorld } from "../world/member-world.ts";

/** Allocates single ids one after another, and returns them. */
function take(world: MemberWorld, dataset: Dataset, count: number): Promise<readonly number[]> {
  const run = async (): Promise<readonly number[]> => {
    const ids: number[] = [];
    while (ids.length < count) ids.push(Number(await dataset.allocateIds(1)));
    return ids;
  };
  return world.finish(run());
}

test("a thousand single ids are consecutive, and take about ten commits", async () => {
  const world = await MemberWorld.format({ sizeBytes: 16 * MIB });
  let durableCount = 0;
  const { member } = await world.open({
    wrapDevice: (device) =>
      deviceWith(device, {
        write(offsetBytes, bytes, options) {
          if (options.isDurable) durableCount += 1;
          return device.write(offsetBytes, bytes, options);
        },
      }),
  });
  const before = durableCount;

  const ids = await take(world, await member.dataset(), 1000);

  expect(ids).toEqual(Array.from({ length: 1000 }, (_, index) => index + 1));
  expect(durableCount - before).toBeGreaterThan(0);
  expect(durableCount - before).toBeLessThan(60);
});

test("reserved ids show in no info, clone or rollback, and leave no gap at a hand-over or a close", async () => {
  const world = await MemberWorld.format({ sizeBytes: 16 * MIB });
  const [first, second] = [await world.open(), await world.open()];
  const items = await second.member.dataset();
  await world.finish(items.snapshot("empty"));
  await take(world, items, 20);

  expect((await world.finish(items.info())).nextId).toBe(21n);
  expect((await world.finish(second.member.datasetInfos()))[0]?.nextId).toBe(21n);
  expect(await take(world, await world.finish(items.clone("empty", "copy")), 1)).toEqual([21]);
  await world.finish(items.rollback("empty"));
  expect((await take(world, items, 20)).at(-1)).toBe(40);
  expect(await world.finish(first.member.handOver(second.member.rid))).toBe(true);
  expect((await take(world, items, 20)).at(-1)).toBe(60);
  await world.close(first, second);
  expect(await take(world, await (await world.open()).member.dataset(), 1)).toEqual([61]);
});

test.each([
  [1, 0],
  [20, 20],
  [17_000, 4096],
])("a server that dies after %i ids leaves a gap of at most %i", async (count, gap) => {
  const world = await MemberWorld.format({ sizeBytes: 16 * MIB });
  const server = await world.open();
  const items = await server.member.dataset();
  await world.finish(items.allocateIds(Math.max(1, count - 19)));
  await take(world, items, Math.min(19, count - 1));

  server.host.kill();

  const [next] = await take(world, await (await world.open()).member.dataset(), 1);
  expect(next).toBeGreaterThan(count);
  expect(next).toBeLessThanOrEqual(count + 1 + gap);
});

test("a dataset that has become read-only hands out no reserved id", async () => {
  const world = await MemberWorld.format({ sizeBytes: 16 * MIB });
  const items = await (await world.open()).member.dataset();
  await take(world, items, 20);

  await world.finish(items.setProperties({ readOnly: true }));

  await expect(take(world, items, 1)).rejects.toMatchObject({ code: "ERR_HOLDFAST_DATASET_READ_ONLY" });
  await world.finish(items.setProperties({ readOnly: false }));
  expect(await take(world, items, 1)).toEqual([21]);
});

test("a dataset that receives the next id at which its reserve ends gives no id of that reserve (X8)", async () => {
  const world = await MemberWorld.format({ sizeBytes: 16 * MIB });
  const nextAfterReceiving = async ({
    DatasetTree,
  }: Pick<typeof volume, "DatasetTree">): Promise<unknown> => {
    const tree = new DatasetTree(new BTree(NO_BLOCK, new volume.NodeStore(world.device, 1n)));
    const record = await tree.create({ parent: volume.NO_PARENT, part: "copy" });
    for (const count of [10n, 1n]) await tree.takeIds(record.id, count);
    await tree.put({ ...record, nextId: 22n });
    return (await tree.get(record.id))?.nextId;
  };
  const source = new URL("../../../volume/src/datasets/dataset-tree.ts", import.meta.url);

  expect(await nextAfterReceiving(volume)).toBe(22n);
  expect(await nextAfterReceiving(await importMutant(source, ["record-ends-reserve"]))).toBe(12n);
});
