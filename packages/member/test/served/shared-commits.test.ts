import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { textOf } from "../world/member-world.ts";
import { type Contender, type Crowd, failWrite, increment } from "./crowd.ts";
import { followed } from "./followers.ts";
import { crossKeys } from "./sharers.ts";

const KEYS = ["c1", "c2", "c3", "c4"];

const without = await importMutants<{ crossKeys: typeof crossKeys }>(new URL("sharers.ts", import.meta.url), [
  "shared-commits-apart",
]);

async function operationsOf(crowd: Crowd, work: () => Promise<unknown>): Promise<number> {
  const [before] = await crowd.served();
  await crowd.finish(work());
  const [after] = await crowd.served();
  return Number((after?.operations ?? 0n) - (before?.operations ?? 0n));
}

function incrementAll(member: Contender, think?: () => Promise<void>): Promise<number[]> {
  return Promise.all(KEYS.map((key) => increment(member, key, think)));
}

async function valuesOf(crowd: Crowd, { items }: Contender): Promise<(string | undefined)[]> {
  return (await crowd.finish(items.getMany(KEYS))).map(textOf);
}

test("transactions that end together share one operation", async () => {
  const { crowd, one, other } = await followed();

  expect(await operationsOf(crowd, () => incrementAll(one))).toBe(1);
  expect(await valuesOf(crowd, other)).toEqual(["1", "1", "1", "1"]);
});

test("a transaction that reads what another one writes does not share its operation (D25)", async () => {
  expect(await crossKeys()).toEqual([1, 2]);
  expect(await without("shared-commits-apart").crossKeys()).toEqual([1, 1]);
});

test("a conflict runs only its own transaction again, whose key then goes alone for a second", async () => {
  const { crowd, one, other } = await followed();
  let written: Promise<void> | undefined;

  const runCounts = await crowd.finish(incrementAll(one, () => (written ??= other.items.put("c2", "10"))));

  expect(runCounts).toEqual([1, 2, 1, 1]);
  expect(await operationsOf(crowd, () => incrementAll(one))).toBe(2);
  await crowd.finish(
    crowd.repeat(1000, () => other.items.put("counter", "0").then(() => increment(one)), 100),
  );
  expect(await operationsOf(crowd, () => incrementAll(one))).toBe(1);
  expect(await valuesOf(crowd, other)).toEqual(["3", "13", "3", "3"]);
});

test("a shared operation does not commit after an item that one of its transactions saw has ended", async () => {
  const { crowd, one, other } = await followed();
  await crowd.finish(other.items.put("c3", "10", { expiresMs: 50 }));
  const thought = crowd.sleep(80);

  await crowd.finish(incrementAll(one, () => thought));

  expect(await valuesOf(crowd, other)).toEqual(["1", "1", "1", "1"]);
});

test.each(["before", "after"] as const)(
  "each transaction of a shared operation counts once if the server dies %s its journal write",
  async (moment) => {
    const { crowd, server, one, other } = await followed();
    server.journal[moment] = () => {
      server.host.kill();
      failWrite();
    };

    await crowd.finish(incrementAll(one));

    expect(await valuesOf(crowd, other)).toEqual(["1", "1", "1", "1"]);
  },
);
