import { MIB } from "@holdfast/environment/internal";
import { datasetRange } from "@holdfast/item-store";
import { expect, test } from "vitest";
import { Catalog } from "@holdfast/datasets/internal";
import { readSuper, VOLUME_FORMAT_HASH } from "@holdfast/volume/internal";
import { type Member, VolumeAtRest } from "../../src/internal.ts";
import { MemberWorld, type TestMember, textOf } from "../world/member-world.ts";

const PARENTS = { parents: true };
const problem = (code: string, dataset: string): object => ({
  code: `ERR_HOLDFAST_DATASET_${code}`,
  facts: { dataset },
});

async function stage(): Promise<{
  world: MemberWorld;
  server: TestMember;
  user: TestMember;
  member: Member;
}> {
  const world = await MemberWorld.format({ sizeBytes: 16 * MIB });
  const [server, user] = [await world.open(), await world.open()];
  return { world, server, user, member: user.member };
}

function sweptCount({ host }: TestMember): number {
  return host.events.filter((event) => event === "dataset.swept").length;
}

test("a nested dataset needs its parent, and is listed directly behind it", async () => {
  const { world, member } = await stage();

  await expect(world.finish(member.createDataset("a/b"))).rejects.toMatchObject(problem("UNKNOWN", "a"));
  for (const name of ["a-b", "a/b/main", "main/x"]) await world.finish(member.createDataset(name, PARENTS));

  expect(await world.finish(member.datasets())).toEqual(["a", "a/b", "a/b/main", "a-b", "main", "main/x"]);
  expect(await world.finish(member.datasetInfos({ under: "a/b" }))).toMatchObject([
    { name: "a/b" },
    { name: "a/b/main" },
  ]);
  await expect(world.finish(member.datasetInfos({ under: "b" }))).rejects.toMatchObject(
    problem("UNKNOWN", "b"),
  );
  for (const name of ["/a", "a/", "a//b", "a/../b", `${"a/".repeat(32)}a`])
    await expect(member.createDataset(name, PARENTS)).rejects.toThrow(RangeError);
});

test("a rename takes the children along, unless one would get a name that is too long", async () => {
  const { world, member } = await stage();
  const tail = "/c".repeat(30);
  const deep = await world.finish(member.createDataset(`a${tail}`, PARENTS));

  await world.finish(member.renameDataset("a", "x/y", PARENTS));

  expect(await world.finish(deep.info())).toMatchObject({ name: `x/y${tail}` });
  await expect(member.renameDataset("x", "x/y/z")).rejects.toThrow("below itself");
  await expect(world.finish(member.renameDataset("x", "w/x", PARENTS))).rejects.toMatchObject(
    problem("LIMIT", `x/y${tail}`),
  );
  await expect(world.finish(member.dataset("w"))).rejects.toMatchObject(problem("UNKNOWN", "w"));
});

test("children are destroyed only on request, also read-only ones, and their numbers do not come back (X5)", async () => {
  const { world, server, member } = await stage();
  const child = await world.finish(member.createDataset("a/b/c", PARENTS));
  const keys = [Uint8Array.of(0), "k", new Uint8Array(40).fill(255)];
  const main = await member.dataset();
  await world.finish(
    member.batch([main, child].flatMap((dataset) => keys.map((key) => ({ dataset, key, value: "1" })))),
  );
  await world.finish(child.setProperties({ readOnly: true, user: { note: "x" } }));
  const { id } = await world.finish(child.info());

  await expect(world.finish(member.destroyDataset("a"))).rejects.toMatchObject(problem("NOT_EMPTY", "a"));
  await world.finish(server.member.destroyDataset("a", { recursive: true }));

  const calls = [
    child.get("k"),
    child.info(),
    child.allocateIds(1),
    child.promote(),
    child.setProperties({}),
  ];
  expect(await world.finish(Promise.allSettled(calls))).toMatchObject(
    calls.map(() => ({ reason: problem("DESTROYED", "a/b/c") })),
  );
  await world.until(() => sweptCount(server) === 3);
  expect((await world.finish(member.store.scan(datasetRange(id)).next())).done).toBe(true);
  expect((await world.finish(main.getMany(keys))).map(textOf)).toEqual(["1", "1", "1"]);
  await world.finish(member.createDataset("a"));
  expect(await world.finish(member.datasetInfos({ under: "a" }))).toMatchObject([{ id: id + 1n }]);
});

test("a child that is made while a destruction waits ends with its parent (X1)", async () => {
  const { world, server, member } = await stage();
  const silent = await world.open();
  await world.finish(silent.member.createDataset("a").then((dataset) => dataset.get("k")));
  silent.host.kill();
  const destroyed = server.member.destroyDataset("a", { recursive: true });
  await world.clock.advance(20);
  const late = await world.finish(member.createDataset("a/late"));
  await world.finish(late.put("k", "1"));

  await world.finish(destroyed);

  await expect(world.finish(late.put("k", "2"))).rejects.toMatchObject(problem("DESTROYED", "a/late"));
});

test.each<[string, (member: Member) => Promise<unknown>, string[]]>([
  ["creation", (member) => member.createDataset("b"), ["a", "b", "main"]],
  ["rename", (member) => member.renameDataset("a", "b"), ["b", "main"]],
  ["destruction", (member) => member.destroyDataset("a"), ["main"]],
])("a %s whose server dies before its answer succeeds", async (_, change, names) => {
  const { world, server, member } = await stage();
  await world.finish(member.createDataset("a"));
  server.host.onLog = ({ facts }) => {
    if (facts.event === "commit.recorded") server.host.kill();
  };

  await world.finish(change(member));

  expect(server.host.isDead).toBe(true);
  expect(await world.finish(member.datasets())).toEqual(names);
});

test("more datasets than one page holds are listed, also at rest", async () => {
  const { world, server, user, member } = await stage();
  const names = Array.from({ length: 1100 }, (_, index) => `t/${1000 + index}`);
  await world.finish(Promise.all(names.map((name) => member.createDataset(name, PARENTS))));
  await world.finish(member.dataset("t/2000").then((dataset) => dataset.put("k", "1")));

  expect((await world.finish(member.datasetInfos({ under: "t" }))).map(({ name }) => name)).toEqual([
    "t",
    ...names,
  ]);
  await world.close(user, server);
  const { superBlock } = await readSuper(world.device, VOLUME_FORMAT_HASH);
  const rest = await world.finish(VolumeAtRest.find(superBlock, world));
  if (rest === undefined) throw new Error("the volume is not at rest");
  expect(await world.finish(rest.datasets())).toEqual(["main", "t", ...names]);
  const dataset = await world.finish(rest.dataset("t/2000"));
  expect(textOf(await world.finish(dataset.get("k")))).toBe("1");
  await expect(dataset.allocateIds(1)).rejects.toMatchObject({ code: "ERR_HOLDFAST_READ_ONLY" });
});

test("a catalog that a program makes over a member's store has the volume's datasets", async () => {
  const { world, member } = await stage();

  await world.finish(new Catalog(member.store).create("own", { signal: new AbortController().signal }));

  expect(await world.finish(member.datasets())).toEqual(["main", "own"]);
});

test("statfs agrees with the status", async () => {
  const { world, member } = await stage();

  const { availableBlocks, ...sizes } = await world.finish(member.statfs());

  const { totalBlocks, freeBlocks, reservedBlocks } = await world.finish(member.status());
  expect(sizes).toEqual({ blockBytes: 4096, totalBlocks, freeBlocks });
  expect(availableBlocks).toBeLessThanOrEqual(freeBlocks - reservedBlocks);
  expect(availableBlocks).toBeGreaterThan((freeBlocks - reservedBlocks) / 2n);
});

test("a volume that properties have filled is emptied by its next server, and the space returns", async () => {
  const world = await MemberWorld.format({ sizeBytes: 16 * MIB });
  const first = await world.open();
  const before = await world.finish(first.member.statfs());
  const user = Object.fromEntries(Array.from({ length: 32 }, (_, index) => [`p${index}`, "x".repeat(1024)]));
  let count = 0;
  const fill = async (): Promise<void> => {
    for (; ; count += 1) await first.member.createDataset(`t/${count}`, { ...PARENTS, properties: { user } });
  };
  await expect(world.finish(fill())).rejects.toMatchObject({ code: "ERR_HOLDFAST_NO_SPACE" });
  expect((await world.finish(first.member.statfs())).availableBlocks).toBe(0n);
  await world.close(first);
  const next = await world.open();
  expect(await world.finish(next.member.datasets())).toHaveLength(count + 2);

  await world.finish(next.member.destroyDataset("t", { recursive: true }));

  await world.until(() => sweptCount(next) === count + 1);
  expect((await world.finish(next.member.statfs())).availableBlocks).toBeGreaterThan(
    before.availableBlocks / 2n,
  );
});

test("snapshots are destroyed with their dataset only on request, and never while one is held", async () => {
  const { world, server, member } = await stage();
  const data = await world.finish(member.createDataset("a/b", PARENTS));
  const before = await world.finish(member.status());
  await world.finish(data.put("k", "1").then(() => data.snapshot("monday")));
  await world.finish(data.put("k", "2").then(() => data.bookmark("monday", "sent")));

  await expect(world.finish(member.destroyDataset("a/b"))).rejects.toThrow("has snapshots");
  await world.finish(data.hold("monday", "backup"));
  await expect(world.finish(member.destroyDataset("a", { recursive: true }))).rejects.toMatchObject(
    problem("HELD", "a/b"),
  );
  await world.finish(data.release("monday", "backup"));
  await world.finish(member.destroyDataset("a", { recursive: true }));

  await world.until(() => sweptCount(server) === 2);
  expect((await world.finish(member.status())).itemBlocks).toBe(before.itemBlocks);
});
