/* Values of more than 1 MiB. */
import { MIB } from "@holdfast/environment/internal";
import { expect, test } from "vitest";
import { type Dataset, NoSpaceError } from "../../src/index.ts";
import { check } from "../upkeep/upkeep-rig.ts";
import { MemberWorld } from "../world/member-world.ts";

const LONG = { longValues: true };

/** A value whose pieces cannot change places unnoticed. */
function valueOf(lengthBytes: number, mark = 0): Buffer {
  return Buffer.alloc(lengthBytes, `value ${mark} of ${lengthBytes}`.padEnd(251, "."));
}

async function holds(world: MemberWorld, data: Dataset, key: string, value: Buffer): Promise<boolean> {
  const found = await world.finish(data.get(key));
  return found !== undefined && value.equals(found);
}

test("long values survive their writer, also with the longest key and a lifetime, and a member without them reads them", async () => {
  const world = await MemberWorld.format({ sizeBytes: 192 * MIB });
  const server = await world.open();
  const writer = await world.open(LONG);
  const data = await world.finish(writer.member.dataset());
  // Around the greatest length that the journal keeps in an item's first word.
  const around = [3, 2, 1, 0].map((less) => ({ key: `${less}`.repeat(40), value: valueOf(2 * MIB - less) }));
  const longest = { key: "k".repeat(1024), value: valueOf(16 * MIB), expiresMs: 1e9 };
  const changes = [...around, longest, { key: "small", value: valueOf(3) }];
  await world.finish(data.batch(changes.slice(0, 4)));
  for (const { key, value } of around) expect(await holds(world, data, key, value)).toBe(true);
  await world.finish(data.batch(changes.slice(4)));

  writer.host.kill();

  const read = await world.finish(server.member.dataset());
  for (const { key, value } of changes) expect(await holds(world, read, key, value)).toBe(true);
  await expect(world.finish(read.put("a", valueOf(MIB + 1)))).rejects.toThrow("at most 1048576 bytes");
  expect((await check(world)).findings).toEqual([]);
});

test("a value is refused with the limit of the volume if a larger one takes it, and with 16 MiB otherwise", async () => {
  const world = await MemberWorld.format({ sizeBytes: 16 * MIB });
  const data = await world.finish((await world.open(LONG)).member.dataset());

  for (const options of [{}, { expiresMs: 1000 }]) {
    await expect(world.finish(data.put("k", new Uint8Array(16 * MIB), options))).rejects.toThrow(
      "on this volume, this one has 16777216: volumes of 160 MiB or more take values of 16 MiB",
    );
    await expect(world.finish(data.put("k", new Uint8Array(16 * MIB + 1), options))).rejects.toThrow(
      /at most 16777216 bytes, this one has 16777217$/,
    );
  }
});

test("a volume that is full of long values among small ones can be emptied and filled again", async () => {
  const world = await MemberWorld.format({ sizeBytes: 64 * MIB });
  const data = await world.finish((await world.open(LONG)).member.dataset());
  const fill = async (round: number): Promise<number> => {
    for (let count = 0; ; count += 1) {
      const small = Array.from({ length: 100 }, (_, index) => ({
        key: `${count}/${round}/${index}`,
        value: "",
      }));
      try {
        await world.finish(
          data.batch([{ key: `${count}/${round}`, value: valueOf(5 * MIB, count) }, ...small]),
        );
      } catch (error) {
        if (error instanceof NoSpaceError) return count;
        throw error;
      }
    }
  };
  const firstCount = await fill(0);
  expect(firstCount).toBeGreaterThan(2);

  for (let count = 0; count < firstCount; count += 1) await world.finish(data.delete(`${count}/0`));

  expect(await fill(1)).toBeGreaterThanOrEqual(firstCount - 1);
  expect(await holds(world, data, "0/1", valueOf(5 * MIB))).toBe(true);
  expect((await check(world)).findings).toEqual([]);
});

test("merges keep the long values that a snapshot sees, and drop the others", async () => {
  const world = await MemberWorld.format({ sizeBytes: 160 * MIB });
  const data = await world.finish((await world.open(LONG)).member.dataset());
  await world.finish(data.put("film", valueOf(5 * MIB)));
  await world.finish(data.snapshot("first"));

  for (let mark = 1; mark <= 32; mark += 1) await world.finish(data.put("film", valueOf(5 * MIB, mark)));

  const past = await world.finish(data.at("first").get("film"));
  expect(past !== undefined && valueOf(5 * MIB).equals(past)).toBe(true);
  expect(await holds(world, data, "film", valueOf(5 * MIB, 32))).toBe(true);
  expect((await check(world)).findings).toEqual([]);
});
