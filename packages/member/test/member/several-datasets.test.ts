import { utf8 } from "@holdfast/environment";
import { expect, test } from "vitest";
import type { Dataset, Member } from "../../src/index.ts";
import { MemberWorld, textOf } from "../world/member-world.ts";

async function twoDatasets(): Promise<{ world: MemberWorld; member: Member; left: Dataset; right: Dataset }> {
  const world = await MemberWorld.format();
  const { member } = await world.open();
  const left = await world.finish(member.createDataset("left"));
  return { world, member, left, right: await world.finish(member.createDataset("right")) };
}

/** Moves 1 ten times, and gives the sums that it saw. */
async function transfer(member: Member, names: readonly [string, string]): Promise<number[]> {
  const [source, target] = [await member.dataset(names[0]), await member.dataset(names[1])];
  const sums = [];
  while (sums.length < 10) {
    const sum = await member.transaction(async (transaction) => {
      const had = Number(textOf(await transaction.in(source).get("k")));
      const has = Number(textOf(await transaction.in(target).get("k")));
      transaction.in(source).put("k", String(had - 1));
      transaction.in(target).put("k", String(has + 1));
      return had + has;
    });
    sums.push(sum);
  }
  return sums;
}

test("transfers between two datasets, in both directions and by two members, keep the sum", async () => {
  const { world, member, left, right } = await twoDatasets();
  const other = (await world.open()).member;
  await world.finish(member.batch([left, right].map((dataset) => ({ dataset, key: "k", value: "50" }))));

  const sums = await world.finish(
    Promise.all([
      transfer(member, ["left", "right"]),
      transfer(other, ["right", "left"]),
      transfer(other, ["left", "right"]),
    ]),
  );

  expect(new Set(sums.flat())).toEqual(new Set([100]));
  expect((await world.finish(Promise.all([left.get("k"), right.get("k")]))).map(textOf)).toEqual([
    "40",
    "60",
  ]);
});

test("a batch puts in one dataset and deletes in another", async () => {
  const { world, member, left } = await twoDatasets();
  const main = await member.dataset();
  await world.finish(left.put("job", "1"));

  await world.finish(
    member.batch([
      { dataset: left, key: "job" },
      { dataset: main, key: "job", value: "1" },
    ]),
  );

  expect((await world.finish(Promise.all([left.get("job"), main.get("job")]))).map(textOf)).toEqual([
    undefined,
    "1",
  ]);
});

test("a name, a dataset of another opening, a misnamed value and a foreign dataset in a dataset's batch are refused", async () => {
  const { world, member, left, right } = await twoDatasets();
  const foreign = await (await world.open()).member.dataset();
  const [misnamed, elsewhere] = [
    { dataset: left, key: "k", val: "1" },
    { dataset: right, key: "k", value: "1" },
  ];

  await expect(member.batch([{ dataset: "left" as never, key: "k" }])).rejects.toThrow("changes[0].dataset");
  await expect(
    world.finish(member.transaction((transaction) => transaction.in(foreign).get("k"))),
  ).rejects.toThrow("another opening");
  await expect(member.batch([misnamed])).rejects.toThrow('"val"');
  await expect(left.batch([elsewhere])).rejects.toThrow("volume.batch()");
});

test("the first writes to a dataset keep their order and their bytes without being awaited", async () => {
  const { world, left } = await twoDatasets();
  const value = utf8.encode("2");

  const writes = [left.put("k", "1", { signal: new AbortController().signal }), left.put("k", value)];
  value.fill(0);
  await world.finish(Promise.all(writes));

  expect(textOf(await world.finish(left.get("k")))).toBe("2");
});

test("getMany gives the values in the order of the keys, and in a transaction its own writes", async () => {
  const { world, left } = await twoDatasets();
  const keys = Array.from({ length: 100 }, (_, index) => String(100 - index));
  await world.finish(left.batch(keys.map((key) => ({ key, value: key }))));
  const cold = await world.finish((await world.open()).member.dataset("left"));

  const values = await world.finish(cold.getMany([...keys, "absent", "7"]));
  const inside = await world.finish(
    cold.transaction((transaction) => {
      transaction.put("1", "own");
      transaction.delete("2");
      return transaction.getMany(["1", "2", "3"]);
    }),
  );

  expect(values.map(textOf)).toEqual([...keys, undefined, "7"]);
  expect(inside.map(textOf)).toEqual(["own", undefined, "3"]);
  expect(await cold.getMany([])).toEqual([]);
  await expect(cold.getMany(["1", 2 as never])).rejects.toThrow("keys[1]");
  await expect(cold.getMany(keys, { signal: AbortSignal.abort() })).rejects.toMatchObject({
    code: "ERR_HOLDFAST_CANCELLED",
  });
});
