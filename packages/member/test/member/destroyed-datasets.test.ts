import { MIB } from "@holdfast/environment/internal";
import { datasetRange } from "@holdfast/item-store";
import { expect, test } from "vitest";
import type { Dataset } from "../../src/index.ts";
import { MemberWorld, type TestMember, textOf } from "../world/member-world.ts";

const DESTROYED = { code: "ERR_HOLDFAST_DATASET_DESTROYED" };
const UNKNOWN = { code: "ERR_HOLDFAST_DATASET_UNKNOWN" };
const LARGE = new Uint8Array(60_000);

/** Two members; the one that does not serve has made the dataset "old" and written to it. */
async function stage(): Promise<{ world: MemberWorld; server: TestMember; user: TestMember; old: Dataset }> {
  const world = await MemberWorld.format({ sizeBytes: 32 * MIB });
  const [server, user] = [await world.open(), await world.open()];
  const old = await world.finish(user.member.createDataset("old"));
  await world.finish(old.batch(["a", "k"].map((key) => ({ key, value: "1" }))));
  return { world, server, user, old };
}

/** Waits for the member's sweep, and gives the first items that the store still has of "old". */
async function remains(world: MemberWorld, { member, host }: TestMember): Promise<unknown> {
  await world.until(() => host.events.includes("dataset.swept"));
  return (await world.finish(member.store.scan(datasetRange(2n)).next())).value ?? [];
}

/** Puts large values until there are so many or a put fails, and gives their number. */
async function fill(dataset: Dataset, countMax: number): Promise<{ count: number; error?: unknown }> {
  for (let count = 0; count < countMax; count += 1) {
    try {
      await dataset.put(`v${1000 + count}`, LARGE);
    } catch (error) {
      return { count, error };
    }
  }
  return { count: countMax };
}

test.each(["server", "user"] as const)(
  "after the %s destroyed a dataset every call of a handle fails, also when the name is in use again (X1, X2)",
  async (who) => {
    const { world, old, ...members } = await stage();
    const { member } = members[who];

    await world.finish(member.destroyDataset("old"));
    expect([old.tryGet("k"), old.tryGetMany(["k"])]).toEqual([undefined, undefined]);
    expect(await world.finish(member.datasets())).toEqual(["main"]);
    const fresh = await world.finish(member.createDataset("old"));

    const calls = [
      old.get("k"),
      old.view("k", String),
      old.getMany(["k"]),
      old.put("k", "2"),
      old.delete("k"),
      old.batch([{ key: "k" }]),
      old.scan({ prefix: "k" }).next(),
      old.transaction((transaction) => transaction.get("k")),
      old.transaction(async (transaction) => transaction.put("k", "2")),
    ];
    expect(await world.finish(Promise.allSettled(calls))).toMatchObject(
      calls.map(() => ({ reason: DESTROYED })),
    );
    expect(await world.finish(fresh.get("k"))).toBeUndefined();
    expect(await remains(world, members.server)).toEqual([]);
  },
);

test("a scan whose dataset is destroyed fails instead of ending early (X2)", async () => {
  const { world, server, old } = await stage();
  const scan = old.scan();
  await world.finish(scan.next());

  await world.finish(server.member.destroyDataset("old"));
  await remains(world, server);

  // Both items came in the first page, while the dataset existed.
  expect(textOf((await world.finish(scan.next())).value?.key)).toBe("k");
  await expect(world.finish(scan.next())).rejects.toMatchObject(DESTROYED);
});

test("a transaction's body does not delay a destruction, and then writes to none of its datasets", async () => {
  const { world, server, user, old } = await stage();
  const main = await user.member.dataset();
  const paused = Promise.withResolvers<void>();
  const running = user.member.transaction(async (transaction) => {
    for (const dataset of [main, old]) transaction.in(dataset).put("k", "2");
    await paused.promise;
  });

  await world.finish(server.member.destroyDataset("old"));
  paused.resolve();

  await expect(world.finish(running)).rejects.toMatchObject(DESTROYED);
  expect(await world.finish(main.get("k"))).toBeUndefined();
});

test("the journal of a dead writer brings no item of a destroyed dataset back", async () => {
  const { world, server, user } = await stage();
  user.host.kill();

  await world.finish(server.member.destroyDataset("old"));

  expect(await remains(world, server)).toEqual([]);
});

test("the next server sweeps a dataset whose destroyer was killed (X3)", async () => {
  const { world, server, user } = await stage();

  await world.finish(server.member.destroyDataset("old").then(() => server.host.kill()));

  expect(await remains(world, user)).toEqual([]);
});

test("a destruction that is cancelled while it waits for a silent member leaves the dataset usable", async () => {
  const { world, server, user } = await stage();
  const old = await world.finish(server.member.dataset("old"));
  user.host.kill();
  const cancel = new AbortController();
  world.clock.at(world.clock.now() + 50, () => cancel.abort());

  await expect(
    world.finish(server.member.destroyDataset("old", { signal: cancel.signal })),
  ).rejects.toMatchObject({
    code: "ERR_HOLDFAST_CANCELLED",
  });

  expect(textOf(await world.finish(old.get("k")))).toBe("1");
});

test("a dataset that fills the volume is destroyed, its neighbours stay, and its space is usable at once", async () => {
  const { world, server, user, old } = await stage();
  const [main, next] = [await user.member.dataset(), await world.finish(user.member.createDataset("next"))];
  await world.finish(
    user.member.batch([main, next].map((dataset) => ({ dataset, key: "k", value: "kept" }))),
  );
  const { count, error } = await world.finish(fill(old, Infinity));
  expect(error).toMatchObject({ code: "ERR_HOLDFAST_NO_SPACE" });
  const late = await world.open();
  await expect(world.finish(late.member.createDataset("more"))).rejects.toMatchObject({
    code: "ERR_HOLDFAST_NO_SPACE",
  });

  await world.finish(late.member.destroyDataset("old"));

  const most = Math.floor(0.8 * count);
  expect(await world.finish(fill(next, most))).toEqual({ count: most });
  expect((await world.finish(Promise.all([main.get("k"), next.get("k")]))).map(textOf)).toEqual([
    "kept",
    "kept",
  ]);
  expect(await remains(world, server)).toEqual([]);
});

test("a program that destroys a dataset and closes has freed its blocks", async () => {
  const { world, server, user, old } = await stage();
  await world.finish(fill(old, 100));
  await world.close(user);
  const before = await world.finish(server.member.status());

  await world.finish(server.member.destroyDataset("old").then(() => server.member.close()));

  expect(server.host.events).toContain("dataset.swept");
  const after = await world.finish((await world.open()).member.status());
  expect(after.itemBlocks).toBeLessThan(before.itemBlocks / 3n);
});

test("a handle follows its dataset through a rename, also when another one takes the name", async () => {
  const {
    world,
    server: { member },
  } = await stage();
  const unused = await world.finish(member.dataset("old"));

  await world.finish(member.renameDataset("old", "zzz"));
  await expect(world.finish(member.dataset("old"))).rejects.toMatchObject(UNKNOWN);
  await world.finish(member.createDataset("old"));
  await world.finish(unused.put("k", "2"));

  const renamed = await world.finish(member.dataset("zzz"));
  expect((await world.finish(renamed.getMany(["a", "k"]))).map(textOf)).toEqual(["1", "2"]);
  await world.finish(member.destroyDataset("zzz"));
  await expect(world.finish(unused.get("k"))).rejects.toMatchObject(DESTROYED);
});

test("a list shows a dataset once while it is renamed", async () => {
  const { world, server, user } = await stage();

  const [names] = await world.finish(
    Promise.all([server.member.datasets(), user.member.renameDataset("old", "0")]),
  );

  expect(names).toHaveLength(2);
});

test("main, unknown names and names in use are refused", async () => {
  const {
    world,
    server: { member },
  } = await stage();
  await world.finish(member.createDataset("taken"));

  await expect(member.destroyDataset("main")).rejects.toThrow("cannot be destroyed");
  await expect(member.renameDataset("main", "new")).rejects.toThrow("cannot be renamed");
  await expect(member.renameDataset("old", "a//b")).rejects.toThrow("cannot name a dataset");
  await expect(world.finish(member.destroyDataset("\0"))).rejects.toMatchObject(UNKNOWN);
  await expect(world.finish(member.renameDataset("none", "new"))).rejects.toMatchObject(UNKNOWN);
  for (const name of ["main", "taken", "old"])
    await expect(world.finish(member.renameDataset("old", name))).rejects.toMatchObject({
      code: "ERR_HOLDFAST_DATASET_EXISTS",
    });
});

test("writers whose range is served fail when their dataset is destroyed, and leave no item (X1)", async () => {
  const { world, server, user } = await stage();
  const destructions: Promise<void>[] = [];
  server.host.onLog = ({ facts }) => {
    if (facts.event === "range.changed" && destructions.length === 0)
      destructions.push(server.member.destroyDataset("old"));
  };

  const writers = [user, await world.open()].map(async ({ member }) => {
    const old = await member.dataset("old");
    for (let count = 0; count < 1000; count += 1) await old.put("k", String(count));
  });

  expect(await world.finish(Promise.allSettled(writers))).toMatchObject([
    { reason: DESTROYED },
    { reason: DESTROYED },
  ]);
  await world.finish(Promise.all(destructions));
  expect(await remains(world, server)).toEqual([]);
});
