import { ReplicationError } from "@holdfast/replication/internal";
import type { Volume } from "@holdfast/volume-node";
import { expect, test } from "vitest";
import { type Adapt, contentOf, volumePair } from "./volume-pair.ts";

const PLAIN = { snapshot: undefined };

async function snapshotsIn(volume: Volume): Promise<readonly string[]> {
  return (await (await volume.dataset()).snapshots()).map(({ name }) => name.replace(/_.*/, ""));
}

test("each run without options copies the present state, and leaves one snapshot of its own", async () => {
  const { source, target, run } = await volumePair();
  const main = await source.dataset();
  await run();
  await main.snapshot("monday");

  for (const order of ["1", "2", "3"]) {
    await main.put("order", order);
    expect(await run(PLAIN)).toMatchObject({ isGood: true, warnings: [] });
    expect(await contentOf(await target.dataset())).toEqual({ order });
  }

  for (const volume of [source, target])
    expect(await snapshotsIn(volume)).toEqual(["holdfast", "monday", "holdfast-copy"]);
});

test(
  "a restore takes no snapshot in the backup, but a source with data beside a replica gets one",
  { tags: "long" },
  async () => {
    const { source, target, run } = await volumePair();
    await (await source.createDataset("users")).put("ada", "1815");
    await run({ ...PLAIN, source: "a.hf#users" });

    const restore = await run({ ...PLAIN, source: "b.hf", target: "a.hf#back" });

    expect([restore.snapshot, await snapshotsIn(target)]).toEqual([undefined, []]);
    await (await source.dataset()).put("order", "1");
    expect((await run({ ...PLAIN, target: "b.hf#all" })).isGood).toBe(true);
    expect(await contentOf(await target.dataset("all/main"))).toEqual({ order: "1" });
  },
);

test(
  "the snapshots of plain runs do not pile up in the backup of another job",
  { tags: "long" },
  async () => {
    const { source, target, run } = await volumePair();
    const main = await source.dataset();
    await run();

    for (const day of ["1", "2", "3"]) {
      await main.snapshot(`holdfast-copy_2027010${day}_000000_000`);
      expect((await run()).isGood).toBe(true);
    }

    expect(await snapshotsIn(target)).toEqual([
      "holdfast",
      "holdfast",
      "holdfast",
      "holdfast-copy",
      "holdfast",
    ]);
  },
);

test.each([
  { first: {}, isKept: true },
  { first: PLAIN, isKept: false },
])(
  "plain runs keep a deleted object only in a backup with a history: $isKept",
  { tags: "long" },
  async ({ first, isKept }) => {
    const { source, target, run } = await volumePair();
    const files = await source.objects("files");
    await files.put("a", "text");
    await run(first);
    await files.delete("a");

    await run(PLAIN);
    await run(PLAIN);

    expect((await (await target.objects("files", { create: false })).stat("a")) !== undefined).toBe(isKept);
  },
);

test("a client that may only read gets the snapshots, and fails unless it has asked for no more", async () => {
  const { source, target, run } = await volumePair();
  const main = await source.dataset();
  await main.snapshot("monday");
  const reading: Adapt = (endpoint) => {
    endpoint.createSnapshots = () =>
      Promise.reject(new ReplicationError("ERR_HOLDFAST_REPLICATION_FORBIDDEN", "may only read"));
    return endpoint;
  };

  const { isGood, failure } = await run(PLAIN, reading);

  expect([isGood, failure]).toEqual([false, expect.stringContaining("add --snapshots .")]);
  expect(await snapshotsIn(target)).toEqual(["monday"]);
  for (const advice of [{ ...PLAIN, snapshots: "." }, { snapshot: false }])
    expect((await run(advice, reading)).isGood).toBe(true);
});
