import { MIB, sleep } from "@holdfast/environment/internal";
import { expect, test } from "vitest";
import type { Dataset } from "../../src/index.ts";
import { MemberWorld, type TestMember, textOf } from "../world/member-world.ts";

const READ_ONLY = { code: "ERR_HOLDFAST_DATASET_READ_ONLY" };

/** Two members with a handle of `main` each. */
async function stage(): Promise<{
  world: MemberWorld;
  server: TestMember;
  user: TestMember;
  near: Dataset;
  far: Dataset;
}> {
  const world = await MemberWorld.format({ sizeBytes: 16 * MIB });
  const [server, user] = [await world.open(), await world.open()];
  return { world, server, user, near: await server.member.dataset(), far: await user.member.dataset() };
}

test("a read-only dataset refuses every write of every member, and the reads beside them succeed (X7)", async () => {
  const { world, user, near, far } = await stage();
  const other = await world.finish(user.member.createDataset("other"));
  await world.finish(far.put("k", "1"));

  await world.finish(near.setProperties({ readOnly: true }));

  const writes = [
    ...[near, far].flatMap((data) => [
      data.put("k", "2"),
      data.delete("k"),
      data.allocateIds(1),
      data.transaction(async (transaction) => transaction.put("k", "2")),
    ]),
    user.member.batch([other, far].map((dataset) => ({ dataset, key: "k", value: "2" }))),
  ];
  const reads = Promise.all([
    near.get("k"),
    far.get("k"),
    far.transaction((transaction) => transaction.get("k")),
  ]);
  const reason = { ...READ_ONLY, facts: { dataset: "main", reason: "read-only" } };
  expect(await world.finish(Promise.allSettled(writes))).toMatchObject(writes.map(() => ({ reason })));
  expect((await world.finish(reads)).map(textOf)).toEqual(["1", "1", "1"]);
  expect(await world.finish(other.get("k"))).toBeUndefined();
  await world.finish(near.setProperties({ readOnly: false }));
  await expect(world.finish(far.put("k", "3"))).resolves.toBeUndefined();
});

test("a dataset stays read-only at the next server (X7)", async () => {
  const { world, server, far } = await stage();
  await world.finish(far.setProperties({ readOnly: true }));

  server.host.kill();

  await expect(world.finish(far.put("k", "1"))).rejects.toMatchObject(READ_ONLY);
});

test("writers whose range is served are refused, and exactly their answered writes count (X7)", async () => {
  const { world, server, near, far } = await stage();
  let frozen: Promise<Uint8Array | undefined> | undefined;
  let doneCount = 0;
  const count = async (data: Dataset): Promise<void> => {
    while (doneCount < 1000) {
      await data.transaction(async (transaction) =>
        transaction.put("k", String(Number(textOf(await transaction.get("k")) ?? 0) + 1)),
      );
      doneCount += 1;
      await sleep(world.clock, 1);
      if (server.host.events.includes("range.changed"))
        frozen ??= near.setProperties({ readOnly: true }).then(() => near.get("k"));
    }
  };
  const third = await (await world.open()).member.dataset();

  const outcomes = await world.finish(Promise.allSettled([far, third].map(count)));

  expect(outcomes).toMatchObject([{ reason: READ_ONLY }, { reason: READ_ONLY }]);
  expect(textOf(await world.finish(Promise.resolve(frozen)))).toBe(String(doneCount));
});

test("a write to a served range does not fail because the batch before it touches a read-only dataset", async () => {
  const { world, server, user, far } = await stage();
  const closed = await world.finish(user.member.createDataset("closed", { properties: { readOnly: true } }));
  await world.finish(closed.get("k"));
  const contend = async (data: Dataset): Promise<void> => {
    while (!server.host.events.includes("range.changed")) await data.put("k", "1");
    await data.put("k", "1");
  };
  await world.finish(Promise.all([far, await (await world.open()).member.dataset()].map(contend)));

  const writes = [
    far.put("k", "2"),
    user.member.batch([far, closed].map((dataset) => ({ dataset, key: "k" }))),
    far.put("k", "3"),
  ];

  expect(await world.finish(Promise.allSettled(writes))).toMatchObject([
    { status: "fulfilled" },
    { reason: READ_ONLY },
    { status: "fulfilled" },
  ]);
});

test("a batch that holds one lock and waits for the next does not block a bar for ever (X9)", async () => {
  const { world, near, far } = await stage();
  const silent = await world.open();
  await world.finish((await silent.member.dataset()).put("m", "dead"));
  silent.host.kill();
  const batch = far.batch(["a", "m1", "z"].map((key) => ({ key, value: "1" })));
  await world.clock.advance(20);

  await world.finish(Promise.all([batch, near.setProperties({ readOnly: true })]));

  expect((await world.finish(near.getMany(["a", "m", "z"]))).map(textOf)).toEqual(["1", "dead", "1"]);
});

test("only an empty dataset becomes a placeholder, which takes writes once it is promoted", async () => {
  const { world, near, far } = await stage();
  await world.finish(far.put("k", "1"));
  await expect(world.finish(near.setProperties({ placeholder: true }))).rejects.toMatchObject({
    code: "ERR_HOLDFAST_DATASET_NOT_EMPTY",
  });
  await world.finish(far.delete("k"));

  await world.finish(near.setProperties({ placeholder: true }));

  await expect(world.finish(far.put("k", "2"))).rejects.toThrow("promote it");
  await world.finish(near.promote());
  await expect(world.finish(far.put("k", "2"))).resolves.toBeUndefined();
});

test("own properties are set and removed by name, and a refused change leaves nothing behind", async () => {
  const { world, near, far } = await stage();
  const user = Object.fromEntries(
    Array.from({ length: 32 }, (_, index) => [`app:${index}`, "ö".repeat(512)]),
  );
  await world.finish(far.setProperties({ user }));

  await expect(world.finish(far.setProperties({ readOnly: true, user: { more: "" } }))).rejects.toMatchObject(
    { code: "ERR_HOLDFAST_DATASET_LIMIT" },
  );
  const change = { "app:0": undefined, more: "\uFEFFx" };
  await world.finish(far.setProperties({ user: change }));

  expect((await world.finish(near.info())).user).toEqual({ ...user, ...change });
  await expect(world.finish(far.put("k", "1"))).resolves.toBeUndefined();
  for (const wrong of [{ "a b": "" }, { a: "ö".repeat(513) }, { ...user, more: "" }])
    await expect(far.setProperties({ user: wrong })).rejects.toThrow(RangeError);
  for (const wrong of [{ readOnli: true }, { readOnly: 1 }, { user: { a: 1 } }, { user: new Map() }])
    await expect(far.setProperties(wrong as never)).rejects.toThrow(TypeError);
});

test("ids rise across members and servers, and each dataset has its own (X8)", async () => {
  const { world, server, user, near, far } = await stage();
  const other = await world.finish(user.member.createDataset("other"));

  expect(new Set(await world.finish(Promise.all([near.allocateIds(10), far.allocateIds(10)])))).toEqual(
    new Set([1n, 11n]),
  );
  server.host.kill();

  // The server had reserved ten further ids.
  expect(await world.finish(far.allocateIds(2 ** 32))).toBe(31n);
  expect(await world.finish(far.allocateIds(1))).toBe(31n + 2n ** 32n);
  expect(await world.finish(other.allocateIds(1))).toBe(1n);
  for (const count of [0, 1.5, 2 ** 32 + 1]) await expect(far.allocateIds(count)).rejects.toThrow("count");
});
