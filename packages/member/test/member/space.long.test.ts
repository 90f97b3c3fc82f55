import { KIB, MIB, sleep, utf8 } from "@holdfast/environment/internal";
import { SPACE_PART_BYTES, SpacePart, SpaceRequest } from "@holdfast/volume/internal";
import { expect, test } from "vitest";
import { SpaceReader } from "../../src/space/space-reader.ts";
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

/** Its sums must be exact. */
async function account(member: Member): Promise<VolumeSpace> {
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

/** A snapshot of small items, one of which is overwritten afterwards. */
async function changeOneOf(count: number, member: Member): Promise<void> {
  const main = await member.dataset();
  for (let start = 0; start < count; start += 5000)
    await main.batch(
      Array.from({ length: 5000 }, (_, index) => ({ key: `k${100_000 + start + index}`, value: "v" })),
    );
  await main.snapshot("a");
  await member.store.flush();
  // With new keys everywhere the manifest tells nothing, before or after a merge.
  const added = Array.from({ length: 1 + count / 500 }, (_, index) => `k${100_000 + 500 * index}+`);
  await main.batch(["k100007", ...added].map((key) => ({ key, value: "w" })));
  await member.store.flush();
}

test("one overwritten item among thousands shows as its snapshot's own", async () => {
  const { world, member } = await stage();
  await world.finish(changeOneOf(5000, member));

  const { datasets } = await world.finish(account(member));

  expect(datasets).toMatchObject([
    { isEstimate: false, snapshots: [{ aloneBytes: expect.closeTo(55, -2) }] },
  ]);
});

test("a large dataset is marked as estimated, is counted on request, and a cancelled count stops reading", async () => {
  const { world, member } = await stage();
  await world.finish(changeOneOf(65_000, member));
  await world.clock.advance(1000);
  expect((await world.finish(account(member))).datasets).toMatchObject([{ isEstimate: true }]);

  const reads = { long: 0, aborter: new AbortController() };
  world.device.onRead = async (_block, count) => {
    if (count < 32) return;
    reads.long += 1;
    reads.aborter.abort();
    await sleep(world.clock, 5);
  };
  const { signal } = reads.aborter;
  await expect(world.finish(member.space({ exact: true, signal }))).rejects.toMatchObject({
    code: "ERR_HOLDFAST_CANCELLED",
  });
  await world.clock.advance(1000);
  const readsOfCancelled = reads.long;

  const [counted] = (await world.finish(member.space({ exact: true }))).datasets;
  expect(counted?.isEstimate).toBe(false);
  // The 132 newer rows, which are too few for a sample.
  expect(counted?.aloneBytes).toBeGreaterThan(132 * 48);
  expect(counted?.aloneBytes).toBeLessThanOrEqual(16 * KIB);
  expect(readsOfCancelled).toBeLessThan(reads.long / 4);
});

test("an account that its member's close overtakes fails as closed, and not with a refusal's number", async () => {
  const { world, member } = await stage();
  await world.finish(changeOneOf(20_000, member));
  await world.clock.advance(1000);
  const leaving = (await world.open()).member;
  // The server holds the farewell of a voter that it needs.
  await world.finish(member.tune({ votes: 2 }));
  const reading = Promise.withResolvers<void>();
  world.device.onRead = async (_block, count) => {
    if (count < 32) return;
    reading.resolve();
    await sleep(world.clock, 1);
  };

  const outcomes = Promise.allSettled([
    leaving.space({ exact: true }),
    reading.promise.then(() => leaving.close()),
  ]);

  expect(await world.finish(outcomes)).toMatchObject([
    { reason: { code: "ERR_HOLDFAST_CLOSED" } },
    { status: "fulfilled" },
  ]);
});

test("writes in another member's journal count; if that member is silent they are marked as missing, and it is not evicted", async () => {
  const { world, member } = await stage();
  const other = await world.open();
  const written = await world.finish(other.member.createDataset("written"));
  await world.finish(written.put("key", "old"));
  await world.finish(written.snapshot("a"));
  await world.finish(written.put("key", "new"));

  const [, counted] = (await world.finish(account(member))).datasets;
  other.host.kill();
  const { datasets } = await world.finish(account(member));

  expect(counted?.snapshots[0]?.aloneBytes).toBeGreaterThan(0);
  expect([counted, ...datasets].map((dataset) => dataset?.isEstimate)).toEqual([false, false, true]);
  expect((await world.finish(member.status())).members).toHaveLength(2);
});

test("an unreadable segment fails the account, and the server goes on", async () => {
  const { world, member } = await stage();
  await world.finish(changeOneOf(5000, member));
  const { term } = await world.finish(member.status());
  world.device.onRead = (_block, count) => {
    if (count >= 32) throw new Error("bad sector");
  };

  await expect(world.finish(member.space())).rejects.toMatchObject({ name: "OperationRefusedError" });

  expect(await world.finish(member.status())).toMatchObject({ term });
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

test.each([false, true])(
  "deleted values do not pass for data, with a snapshot of others: %s",
  async (hasSnapshot) => {
    const { world, member, main } = await stage();
    const replacedMib = async (): Promise<number> =>
      Math.round(((await world.finish(account(member))).datasets[0]?.replacedBytes ?? NaN) / MIB);
    const write = (key: string): Promise<unknown> => world.finish(main.put(key, new Uint8Array(100 * KIB)));
    for (let index = 0; index < 10; index += 1) await write(`early/${index}`);
    if (hasSnapshot) await world.finish(main.snapshot("a"));
    for (let index = 0; index < 10; index += 1) await write(`late/${index}`);
    expect(await replacedMib()).toBe(0);

    const keys = ["early", "late"].flatMap((part) =>
      Array.from({ length: 10 }, (_, index) => `${part}/${index}`),
    );
    await world.finish(main.batch(keys.map((key) => ({ key }))));

    expect(await replacedMib()).toBe(hasSnapshot ? 1 : 2);
  },
);
