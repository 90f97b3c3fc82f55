import { ManifestView } from "@holdfast/compaction";
import { MIB } from "@holdfast/environment/internal";
import type { SegmentRef } from "@holdfast/segment";
import { Refusal } from "@holdfast/volume/internal";
import { expect, test } from "vitest";
import { ServerRig, ServerWorld, type TestServer } from "./world/index.ts";

const A = 11n;

/** A segment that only the manifest knows of. */
function segment(level: number, number: number): SegmentRef {
  const key = new Uint8Array(32);
  new DataView(key.buffer).setUint32(0, number);
  const id = BigInt(1_000_000 * level + number);
  const footer = { address: 9n, seq: id, hash: new Uint8Array(16) };
  const counts = { itemCount: 1, tombstoneCount: 0, seqMax: 1n };
  return {
    id,
    level,
    order: 0n,
    first: key,
    last: key,
    extent: { start: 1n, lengthBlocks: 9 },
    footer,
    writer: A,
    ...counts,
  };
}

function fill({ committer }: TestServer, level: number, count: number): Promise<void> {
  return committer.mutate(async ({ manifest }) => {
    for (let number = 0; number < count; number += 1) await manifest.add(segment(level, number));
  });
}

async function rig(): Promise<ServerRig> {
  return await ServerRig.start(await ServerWorld.format(64 * MIB), 1n);
}

async function expectViewOfTree({ trees: { manifest } }: TestServer): Promise<void> {
  expect(manifest.current?.levels).toEqual(ManifestView.of(await manifest.list()).levels);
}

test("a change that is undone leaves the server's view too", async () => {
  const { server } = await rig();
  await server.trees.manifest.load();
  await fill(server, 1, 3);

  const failing = server.committer.mutate(async ({ manifest }) => {
    await manifest.remove(segment(1, 1));
    expect(manifest.current?.segmentCount).toBe(2);
    throw new Error("no room");
  });

  await expect(failing).rejects.toThrow("no room");
  await expectViewOfTree(server);
});

test("commits go on while a server reads a large manifest, and its view has them", async () => {
  const { server } = await rig();
  for (let level = 1; level <= 4; level += 1) await fill(server, level, 300);

  await server.trees.manifest.load({
    yield: () =>
      server.committer.mutate(async ({ manifest }) => {
        await manifest.remove(segment(1, 7));
        await manifest.add(segment(5, 7));
      }),
  });

  expect(server.trees.manifest.current?.levelLengths).toEqual([0, 299, 300, 300, 300, 1]);
  await expectViewOfTree(server);
});

test.each([
  ["a bulk writer waits", 6, 1024, true],
  ["a small flush passes", 6, 4, false],
  ["a small flush waits too if level 0 is far beyond its limit", 24, 4, true],
])(
  "level 0 does not grow without end while all workers merge deeper levels: %s",
  async (_, count, blocks, isHeld) => {
    const server = await rig();
    await server.join(A);
    server.workers = [A];
    for (const [level, length] of [
      [1, 11],
      [0, count],
    ] as const) {
      await fill(server.server, level, length);
      server.compactor.lookForWork();
      await server.world.clock.advance(1);
    }
    let isWaiting = true;

    const room = server.compactor.roomInLevelZero(blocks).then(() => (isWaiting = false));
    await server.world.clock.advance(100);

    expect([server.jobs.map(({ job }) => job.upperLevel), isWaiting]).toEqual([[1], isHeld]);
    server.workers = [];
    server.compactor.memberGone(A);
    await room;
  },
);

test("a large volume is not called full while deleted items lie at the far end of its manifest", async () => {
  const server = await ServerRig.start(await ServerWorld.format(256 * MIB), 1n);
  await server.join(A);
  server.workers = [A];
  const full = { extent: { start: 1n, lengthBlocks: 640 }, itemCount: 100 };
  for (let from = 0; from < 4200; from += 300)
    await server.server.committer.mutate(async ({ manifest }) => {
      for (let number = from; number < from + 300; number += 1)
        await manifest.add({ ...segment(5, number), ...full, tombstoneCount: number === 4199 ? 100 : 0 });
    });

  const reclaiming = server.compactor.reclaim(true);
  await server.world.clock.advance(100);

  expect(server.jobs).toMatchObject([{ job: { isRewrite: true, upper: [{ tombstoneCount: 100 }] } }]);
  server.compactor.freed();
  expect(await reclaiming).toBe(true);
});

test("a member that closes after an import, and so takes no more merges, causes no warning", async () => {
  const server = await rig();
  await server.join(A);
  server.workers = [A];
  await fill(server.server, 1, 11);
  server.compactor.lookForWork();
  await server.world.clock.advance(1);

  server.jobs[0]?.answer(Refusal.busy);

  expect(server.events.at(-1)).toBe("compaction.declined");
});

const RUN_SEGMENTS = Number(process.env["RUN_SEGMENTS"] ?? 3000);

test("one commit accepts a run that no commit could hold, and it sinks without a job (I3)", async () => {
  const { server, compactor } = await rig();
  const { committer, trees } = server;
  for (let from = 0; from < RUN_SEGMENTS; from += 200) {
    const added = Array.from({ length: 200 }, (_, index) => ({ run: 1n, ref: segment(0, from + index) }));
    await committer.mutate(({ manifest }) => manifest.changeRuns({ removed: [], added }));
  }

  await committer.mutate(({ manifest }) => manifest.accept(1n, 5));

  expect(trees.manifest.current?.levelZero.sources).toMatchObject([{ from: 0, to: RUN_SEGMENTS }]);
  compactor.lookForWork();
  while (trees.manifest.current?.level(0).length !== 0) await committer.mutate(() => Promise.resolve());
  expect(await committer.read(({ manifest }) => manifest.runRecords())).toEqual([]);
  expect(trees.manifest.current?.levelLengths.at(-1)).toBe(RUN_SEGMENTS);
});

test("a wait for space behind a merge that never ends is logged, and ends", async () => {
  const server = await rig();
  await server.join(A);
  server.workers = [A];
  await fill(server.server, 1, 11);
  server.compactor.lookForWork();
  await server.world.clock.advance(1);
  let outcome: boolean | undefined;

  void server.compactor.reclaim(true).then((isGain) => (outcome = isGain));
  await server.world.clock.advance(15_000);
  expect([outcome, server.events.at(-1)]).toEqual([undefined, "space.awaited"]);
  await server.world.clock.advance(16_000);

  expect(outcome).toBe(false);
});

test("a full volume does not seem healthy during each merge, but one that has had room since does", async () => {
  const server = await rig();
  const { compactor, world } = server;
  await server.join(A);
  expect(await compactor.reclaim(false)).toBe(false);
  server.workers = [A];
  await fill(server.server, 1, 11);

  compactor.lookForWork();
  await world.clock.advance(5000);

  expect(compactor.idsInUse().size).toBeGreaterThan(0);
  expect([true, false, true].map((lacksRoom) => compactor.isFull(lacksRoom))).toEqual([true, false, false]);
});
