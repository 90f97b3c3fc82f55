import { KIB, MIB, utf8 } from "@holdfast/environment";
import { SPACE_PART_BYTES, SpacePart, SpaceRequest } from "@holdfast/volume";
import { expect, test } from "vitest";
import { SpaceReader } from "../../src/client/space-reader.ts";
import { type Dataset, type Member, VolumeSpace } from "../../src/index.ts";
import { MemberWorld } from "../world/member-world.ts";

async function stage(): Promise<{ world: MemberWorld; member: Member; main: Dataset }> {
  const world = await MemberWorld.format({ sizeBytes: 64 * MIB });
  const { member } = await world.open();
  return { world, member, main: await world.finish(member.dataset()) };
}

/** Writes the keys of one part of a dataset, a little less than 1 MiB. */
async function writePart(dataset: Dataset, part: number): Promise<void> {
  const value = new Uint8Array(4000);
  for (let start = 0; start < 240; start += 40)
    await dataset.batch(
      Array.from({ length: 40 }, (_, index) => ({ key: `k${start + index}/${part}`, value })),
    );
}

/** The account with all writes in segments. Its sums must be exact. */
async function account(member: Member): Promise<VolumeSpace> {
  await member.store.flush();
  const space = await member.space();
  const { totalBytes, reservedBytes: _, datasets, stores: __, ...parts } = space;
  expect(Object.values(parts).reduce((sum, bytes) => sum + bytes)).toBe(totalBytes);
  expect(datasets.reduce((sum, one) => sum + one.aloneBytes + one.sharedBytes + one.snapshotBytes, 0)).toBe(
    space.datasetBytes,
  );
  return space;
}

/** Alone and shared of each snapshot of the first dataset, in whole MiB. */
function sharing({ datasets: [dataset] }: VolumeSpace): unknown {
  return dataset?.snapshots.map(({ aloneBytes, sharedBytes }) =>
    [aloneBytes, sharedBytes].map((bytes) => Math.round(bytes / MIB)),
  );
}

test("a snapshot holds what was overwritten, before and after merges, and inherits from a destroyed neighbour", async () => {
  const { world, member, main } = await stage();
  for (const part of [0, 1, 2]) await world.finish(writePart(main, part));
  await world.finish(main.snapshot("a"));
  await world.finish(writePart(main, 0));
  await world.finish(main.snapshot("b"));
  await world.finish(writePart(main, 1));

  expect(sharing(await world.finish(account(member)))).toEqual([
    [1, 2],
    [0, 3],
  ]);

  for (let round = 0; round < 8; round += 1) {
    await world.finish(writePart(main, 1));
    await world.finish(member.store.flush());
  }
  expect((await world.finish(member.status())).snapshotBlocks).toBeGreaterThan(0n);
  expect(sharing(await world.finish(account(member)))).toEqual([
    [1, 2],
    [0, 3],
  ]);

  await world.finish(main.destroySnapshot("b"));
  await world.clock.advance(5000);
  const space = await world.finish(account(member));
  expect([space.freeingBytes, sharing(space)]).toEqual([0, [[2, 1]]]);
});

test("datasets in one segment are told apart, and an empty one between them has nothing", async () => {
  const { world, member } = await stage();
  for (const [name, count] of [
    ["a", 30],
    ["b", 0],
    ["c", 90],
  ] as const) {
    const dataset = await world.finish(member.createDataset(name));
    await world.finish(
      dataset.batch(
        Array.from({ length: count }, (_, index) => ({ key: `k${index}`, value: new Uint8Array(KIB) })),
      ),
    );
  }

  const { datasets, datasetBytes } = await world.finish(account(member));

  expect(datasets.map(({ usedBytes }) => usedBytes / datasetBytes)).toEqual([
    expect.closeTo(0.25, 1),
    0,
    expect.closeTo(0.75, 1),
    0,
  ]);
});

test("objects and an unfinished receive are part of the sum", async () => {
  const { world, member } = await stage();
  const files = await world.finish(member.objects("files"));
  await world.finish(files.put("one", new Uint8Array(100 * KIB)));
  const receiver = await world.finish(
    member.receiving.begin("copy", { to: { name: "a", guid: "1".repeat(32), createdMs: 1 } }),
  );
  await world.finish(receiver.write([{ key: utf8.encode("k"), value: new Uint8Array(KIB) }]));
  await world.finish(receiver.suspend());

  const { objectBytes, stagedBytes, stores, datasets } = await world.finish(account(member));

  expect([objectBytes, stagedBytes]).not.toContain(0);
  expect(stores).toEqual([{ name: "files", usedBytes: objectBytes }]);
  expect(datasets[0]).toMatchObject({ name: "copy", usedBytes: 0, stagedBytes });
});

test("an account of more than one message arrives whole, also if the server changes between its parts", async () => {
  const { world, member } = await stage();
  const parent = ["a", "b", "c", "d"].map((letter) => letter.repeat(250)).join("/");
  await world.finish(
    Promise.all(
      Array.from({ length: 270 }, (_, index) =>
        member.createDataset(`${parent}/${index}`, { parents: true }),
      ),
    ),
  );

  const space = await world.finish(member.space());
  const whole = VolumeSpace.encode(space);
  const offsets: number[] = [];
  const reader = new SpaceReader({
    async request(_command, body) {
      const { offset } = SpaceRequest.decode(body);
      const kept = offsets.push(offset) === 2 ? new Uint8Array(0) : whole;
      return SpacePart.encode({
        lengthBytes: kept.length,
        bytes: kept.subarray(offset, offset + SPACE_PART_BYTES),
      });
    },
  });

  expect(space.datasets).toHaveLength(275);
  expect(await reader.read()).toEqual(space);
  expect(offsets).toEqual([0, SPACE_PART_BYTES, 0, SPACE_PART_BYTES]);
});
