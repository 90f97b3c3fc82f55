/*
 * Under a snapshot, deletions free nothing and take space themselves. Destroying the snapshot must remain possible.
 */
import { HoldfastError, MIB } from "@holdfast/environment/internal";
import { expect, test } from "vitest";
import type { Dataset } from "../../src/index.ts";
import { MemberWorld } from "../world/member-world.ts";

const NO_SPACE = { code: "ERR_HOLDFAST_NO_SPACE" };
const VALUE = new Uint8Array(100);

/** Writes or deletes so many batches, or until one is refused; resolves with their number. Long keys make deletions large. */
async function change(dataset: Dataset, countMax: number, value?: Uint8Array): Promise<number> {
  for (let count = 0; count < countMax; count += 1) {
    const keys = Array.from({ length: 30 }, (_, index) => `k${1000 + count}/${index}`.padEnd(1000, "."));
    try {
      await dataset.batch(keys.map((key) => ({ key, value })));
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.code !== NO_SPACE.code) throw error;
      return count;
    }
  }
  return countMax;
}

test("neither deletions nor further snapshots keep the next process from opening and emptying a full volume (U11)", async () => {
  const world = await MemberWorld.format({ sizeBytes: 16 * MIB });
  const first = await world.open();
  const filled = await first.member.dataset();
  const empty = await world.finish(first.member.createDataset("e"));
  await world.finish(
    Promise.all(Array.from({ length: 50 }, (_, index) => first.member.createDataset(`e/${index}`))),
  );
  const count = await world.finish(change(filled, Infinity, VALUE));
  await world.finish(first.member.snapshot(["main", "e"], "s"));
  const takeMore = async (): Promise<void> => {
    for (let index = 0; ; index += 1)
      await empty.snapshot(String(index).padEnd(160, "."), { recursive: true });
  };
  const to = { name: "s", guid: "1".repeat(32), createdMs: 0 };

  expect(await world.finish(change(filled, count))).toBeLessThan(count);
  await expect(world.finish(takeMore())).rejects.toMatchObject(NO_SPACE);
  await expect(world.finish(empty.clone("s", "twin"))).rejects.toMatchObject(NO_SPACE);
  await expect(world.finish(first.member.receiving.begin("copy", { to }))).rejects.toMatchObject(NO_SPACE);
  first.host.kill();

  const { member, host } = await world.open();
  const dataset = await member.dataset();
  await world.finish(dataset.destroySnapshot("s"));
  await world.until(() => host.events.includes("member.evicted"));
  await world.finish(member.fence(first.member.rid, { operator: "ada" }));
  expect(await world.finish(change(dataset, count))).toBe(count);
  expect(await world.finish(change(dataset, 10, VALUE))).toBe(10);
});

test("a full volume is emptied of what came after its snapshot, and of datasets without one (U11)", async () => {
  const world = await MemberWorld.format({ sizeBytes: 16 * MIB });
  const { member } = await world.open();
  const [kept, bare] = [await member.dataset(), await world.finish(member.createDataset("bare"))];
  await world.finish(change(bare, 40, VALUE));
  await world.finish(kept.snapshot("empty"));
  const count = await world.finish(change(kept, Infinity, VALUE));
  expect(await world.finish(change(kept, count))).toBe(count);
  const again = await world.finish(change(kept, Infinity, VALUE));
  await world.finish(kept.snapshot("full"));
  expect(await world.finish(change(kept, again))).toBeLessThan(again);

  const refused = Array.from({ length: 300 }, () => change(kept, 1));
  const counts = await world.finish(Promise.all([change(bare, 40), ...refused]));

  expect([counts[0], counts.at(-1)]).toEqual([40, 0]);
});
