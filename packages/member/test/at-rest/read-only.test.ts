import { readFileSync } from "node:fs";
import { brotliDecompressSync } from "node:zlib";
import { BLOCK_BYTES } from "@holdfast/environment";
import { expect, test } from "vitest";
import { itemsAfter, ROUNDS } from "../fixtures/items.mjs";
import { contentOf } from "../receiving/receive-rig.ts";
import { readerOf, SMALL } from "../upkeep/upkeep-rig.ts";
import { MemberWorld, textOf } from "../world/member-world.ts";

/** Two members are killed, each with writes that only its journal has. */
async function crashed(): Promise<MemberWorld> {
  const world = await MemberWorld.format(SMALL);
  const [first, second] = [await world.open(), await world.open()];
  const work = async (): Promise<void> => {
    const main = await first.member.dataset();
    await main.batch(["k1", "k2", "k3"].map((key) => ({ key, value: "flushed" })));
    await first.member.store.flush();
    await (await first.member.objects("files")).put("a", "x".repeat(5000));
    await main.put("k1", "before");
    await main.snapshot("monday");
    await main.batch([{ key: "k1", value: "after" }, { key: "k2" }]);
    await (await second.member.dataset()).put("other", "journal");
  };
  await world.finish(work());
  for (const { host } of [first, second]) host.kill();
  return world;
}

test("items, snapshots and objects of killed members are read without a write", async () => {
  const world = await crashed();
  const { writeCount } = world.device;

  const reader = await readerOf(world);
  const main = await world.finish(reader.dataset());

  expect(await world.finish(contentOf(main, ""))).toEqual({ k1: "after", k3: "flushed", other: "journal" });
  expect(await world.finish(contentOf(main.at("monday")))).toEqual({
    k1: "before",
    k2: "flushed",
    k3: "flushed",
  });
  expect(textOf(await world.finish((await reader.objects("files")).read("a")))).toBe("x".repeat(5000));
  expect((await world.finish(reader.status())).members).toMatchObject([
    { isConnected: false },
    { isConnected: false },
  ]);
  expect((await world.finish(reader.space())).datasets).toMatchObject([{ name: "main", isEstimate: true }]);
  expect(world.device.writeCount).toBe(writeCount);
});

test("every kind of write is refused with one code, and a closed reader reads nothing", async () => {
  const world = await crashed();
  const reader = await readerOf(world);
  const [main, files] = [await world.finish(reader.dataset()), await reader.objects("files")];

  for (const write of [
    () => main.put("a", "1"),
    () => main.snapshot("now"),
    () => files.put("b", "1"),
    () => files.delete("a"),
    () => reader.objects("new"),
    () => reader.createDataset("new"),
    () => reader.namedLocks.lock("a"),
  ])
    await expect(world.finish<unknown>(write())).rejects.toMatchObject({ code: "ERR_HOLDFAST_READ_ONLY" });
  await reader.close();
  await expect(main.get("k1")).rejects.toMatchObject({ code: "ERR_HOLDFAST_CLOSED" });
});

test("a reader gives no stale value once a member has come, and none opens beside a member", async () => {
  const world = await crashed();
  const main = await world.finish((await readerOf(world)).dataset());

  await world.open();

  await expect(world.finish(main.get("k1"))).rejects.toMatchObject({ code: "ERR_HOLDFAST_NO_REST" });
  await expect(readerOf(world)).rejects.toMatchObject({ code: "ERR_HOLDFAST_NO_REST" });
});

test.each([
  { state: "an empty journal", writesCount: 0, isTorn: false },
  { state: "entries in its journal", writesCount: 3, isTorn: false },
  { state: "a half-written entry", writesCount: 3, isTorn: true },
])(
  "a reader gives no old value once an unseen member with $state goes on",
  async ({ writesCount, isTorn }) => {
    const world = await MemberWorld.format(SMALL);
    const { member } = await world.open();
    const written = await member.dataset();
    await world.finish(written.put("k", "old"));
    await world.finish(member.store.flush());
    for (let count = 0; count < writesCount; count += 1) await world.finish(written.put("k", "old"));
    // The reader's device stands still, as during a pause, until it gets the blocks of the next write.
    const paused = MemberWorld.of(world.device.bytes.slice());
    await world.finish(written.put("k", "new".repeat(3000)));
    const at = Buffer.from(world.device.bytes).indexOf("newnewnew");
    const start = at - (at % BLOCK_BYTES);
    const land = (blocks: number): void =>
      paused.device.bytes.set(world.device.bytes.subarray(start, start + blocks * BLOCK_BYTES), start);
    if (isTorn) land(1);
    const main = await paused.finish((await readerOf(paused)).dataset());
    expect(textOf(await paused.finish(main.get("k")))).toBe("old");

    land(3);

    await expect(paused.finish(main.get("k"))).rejects.toMatchObject({ code: "ERR_HOLDFAST_NO_REST" });
  },
);

test("a crashed volume of format 1 is read whole, also after a candidate has died before its first commit", async () => {
  const world = MemberWorld.of(
    brotliDecompressSync(readFileSync(new URL("../fixtures/format-1.br", import.meta.url))),
  );
  const { host } = world.begin();
  host.onLog = ({ facts }) => {
    if (facts.event === "election.won") host.kill();
  };
  await world.until(() => host.isDead);

  const reader = await readerOf(world);

  expect(await world.finish(reader.datasets())).toEqual(["main", "others"]);
  expect(Object.entries(await world.finish(contentOf(await reader.dataset(), "")))).toEqual(
    itemsAfter(ROUNDS + 2).map(([key, value]) => [key, value.trim()]),
  );
});
