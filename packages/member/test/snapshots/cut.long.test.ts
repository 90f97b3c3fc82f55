import { MIB } from "@holdfast/environment/internal";
import { expect, test } from "vitest";
import { type Contender, Crowd, gather } from "../served/crowd.ts";
import { MemberWorld, textOf } from "../world/member-world.ts";

/** Virtual time for something that waits for no deadline. */
const AT_ONCE_MS = 100;

const trio = (): ReturnType<typeof gather> => gather(3, 32 * MIB);

async function read(crowd: Crowd, { items }: Contender, ...keys: string[]): Promise<(string | undefined)[]> {
  return (await crowd.finish(items.at("s").getMany(keys))).map(textOf);
}

async function timed(crowd: Crowd, work: Promise<unknown>): Promise<number> {
  const sinceMs = crowd.world.clock.now();
  await crowd.finish(work);
  return crowd.world.clock.now() - sinceMs;
}

test.each(["own locks", "a served range", "a split range"])(
  "no snapshot shows a write without the one that was answered before it, under %s (U1)",
  async (way) => {
    const { crowd, server, one, other } = await trio();
    const [x, y] =
      way === "own locks"
        ? ["x", "y"]
        : way === "a served range"
          ? ["counter", "y"]
          : ["user:1:0", "user:2:0"];
    if (way === "a served range") await crowd.contend();
    if (way === "a split range") {
      await crowd.each(({ items, number }) =>
        crowd.repeat(700, (index) => items.put(`user:${number}:${index % 2}`, "0"), 40),
      );
    }
    expect((await crowd.states()).join() === "u in 3 parts").toBe(way === "a split range");
    let answered = 0;
    const write = async (): Promise<void> => {
      await one.items.put(x, String(answered + 1));
      await other.items.put(y, String(answered + 1));
      answered += 1;
    };
    await crowd.finish(write());
    const bounds: { least: number; most: number }[] = [];
    const take = async (index: number): Promise<void> => {
      const least = answered;
      await server.items.snapshot(`s${index}`);
      bounds.push({ least, most: answered + 1 });
    };

    await crowd.finish(Promise.all([crowd.repeat(80, write), crowd.repeat(60, take, 1)]));

    expect(bounds.length).toBeGreaterThan(2);
    for (const [index, { least, most }] of bounds.entries()) {
      const values = await crowd.finish(server.items.at(`s${index}`).getMany([x, y]));
      const [first = NaN, second = NaN] = values.map((value) => Number(textOf(value)));
      expect([0, 1]).toContain(first - second);
      expect(second).toBeGreaterThanOrEqual(least);
      expect(first).toBeLessThanOrEqual(most);
    }
  },
);

test("a paused writer delays the snapshot until its eviction, and delays no other writer (U3)", async () => {
  const { crowd, server, one, other } = await trio();
  await crowd.finish(Promise.all([one.items.put("x", "old"), other.items.put("y", "old")]));
  one.loop.block();

  const taken = server.items.snapshot("s");
  await crowd.finish(crowd.sleep(AT_ONCE_MS));

  expect(await timed(crowd, other.items.put("y", "during"))).toBeLessThan(AT_ONCE_MS);
  expect(await crowd.finish(other.items.snapshots())).toEqual([]);
  await crowd.finish(taken);
  expect(server.host.events).toContain("snapshot.cut-void");
  expect(await read(crowd, other, "x", "y")).toEqual(["old", "during"]);
});

test("a member that is away is evicted only for a snapshot of a dataset that it writes (U3)", async () => {
  const { crowd, server, one } = await trio();
  const settings = await crowd.finish(server.member.createDataset("settings"));
  await crowd.finish(one.member.dataset("settings").then((found) => found.get("k")));
  await crowd.finish(one.items.put("x", "old"));
  one.loop.block();
  await crowd.world.until(() => server.host.events.includes("member.away"));

  await crowd.finish(settings.snapshot("s"));
  expect(server.host.events).not.toContain("member.courtesy-ended");

  expect(await timed(crowd, server.items.snapshot("s"))).toBeLessThan(2 * AT_ONCE_MS);
  expect(await read(crowd, server, "x")).toEqual(["old"]);
});

test("a new server takes no snapshot before it has replayed the journal of the former one (U4)", async () => {
  const { crowd, server, one, other } = await trio();
  await crowd.finish(server.items.put("x", "old"));
  server.host.kill();

  await crowd.finish(one.items.snapshot("s"));

  expect([...one.host.events, ...other.host.events]).toContain("member.evicted");
  expect(await read(crowd, one, "x")).toEqual(["old"]);
});

test("a value that was overwritten right after the cut is in the snapshot after its writer has died (U6, U9)", async () => {
  const { crowd, server, one } = await trio();
  await crowd.finish(one.items.put("x", "old"));
  await crowd.finish(server.items.snapshot("s"));
  await crowd.finish(one.items.put("x", "new"));

  one.host.kill();

  expect([await read(crowd, server, "x"), await crowd.read(server, "x")]).toEqual([["old"], "new"]);
});

test("snapshots that are asked for together share their commits and write no segments (U7)", async () => {
  const { crowd, server } = await trio();
  await crowd.each(({ items, number }) => items.put(String(number), "old"));
  const before = await crowd.finish(server.member.status());

  const taken = await crowd.finish(
    Promise.all(Array.from({ length: 20 }, (_, index) => server.items.snapshot(`s${index}`))),
  );

  const after = await crowd.finish(server.member.status());
  expect(after.commits - before.commits).toBeLessThanOrEqual(6);
  expect(after.itemBlocks).toBe(before.itemBlocks);
  expect(new Set(taken.map(({ guid }) => guid)).size).toBe(20);
});

test("the last write of a member that slept through a cut is not replayed into the snapshot (U8)", async () => {
  const { crowd, server, one } = await trio();
  await crowd.finish(one.items.get("x"));
  await crowd.finish(server.items.snapshot("s"));
  one.journal.after = () => one.host.kill();

  void one.items.put("x", "late");
  await crowd.world.until(() => one.host.isDead);

  expect([await crowd.read(server, "x"), await read(crowd, server, "x")]).toEqual(["late", [undefined]]);
});

test.each([1, 2, 3])(
  "a snapshot is taken once if its server dies after commit %i (U10)",
  async (commitCount) => {
    const { crowd, server, one } = await trio();
    await crowd.finish(one.items.put("x", "old"));
    let leftCount = commitCount;
    server.host.onLog = ({ facts }) => {
      if (facts.event === "commit.recorded") leftCount -= 1;
      if (leftCount === 0) server.host.kill();
    };

    const taken = await crowd.finish(one.items.snapshot("s"));

    expect(server.host.isDead).toBe(true);
    await crowd.finish(one.items.put("x", "new"));
    expect([await crowd.finish(one.items.snapshots()), await read(crowd, one, "x")]).toEqual([
      [taken],
      ["old"],
    ]);
  },
);

test("a volume that refuses values still takes, reads and destroys a snapshot", async () => {
  const crowd = new Crowd(await MemberWorld.format({ sizeBytes: 16 * MIB }));
  const server = await crowd.join();
  const { items } = server;
  await crowd.finish(items.put("x", "old"));
  const filled = crowd.repeat(50_000, (index) => items.put(`k${index}`, new Uint8Array(60_000)));
  await expect(crowd.finish(filled)).rejects.toMatchObject({ code: "ERR_HOLDFAST_NO_SPACE" });

  await crowd.finish(items.snapshot("s"));
  await crowd.finish(items.hold("s", "backup"));
  await crowd.finish(items.delete("x"));

  expect(await read(crowd, server, "x")).toEqual(["old"]);
  await crowd.finish(items.release("s", "backup").then(() => items.destroySnapshot("s")));
  expect(await crowd.finish(items.snapshots())).toEqual([]);
});

test("a transaction of several MiB over two datasets is in each recursive snapshot whole or not at all", async () => {
  const { crowd, server, one } = await gather();
  const datasets = [one.items, await crowd.finish(one.member.createDataset("main/child"))];
  const keys = Array.from({ length: 16 }, (_, index) => `${index % 2}/${index}`);
  const write = async (...marks: number[]): Promise<void> => {
    for (const mark of marks) {
      const value = new Uint8Array(70_000).fill(mark);
      await one.member.batch(datasets.flatMap((dataset) => keys.map((key) => ({ dataset, key, value }))));
    }
  };
  await crowd.finish(write(1));
  const writer = { isDone: false };
  const names: string[] = [];
  const take = async (): Promise<void> => {
    while (!writer.isDone)
      names.push((await server.items.snapshot(`s${names.length}`, { recursive: true })).name);
  };

  await crowd.finish(Promise.all([write(2, 3).then(() => (writer.isDone = true)), take()]));
  one.host.kill();

  const readers = [server.items, await crowd.finish(server.member.dataset("main/child"))];
  const seen = new Set<string>();
  for (const name of names) {
    const values = await crowd.finish(Promise.all(readers.map((each) => each.at(name).getMany(keys))));
    seen.add([...new Set(values.flat().map((value) => value?.[0]))].join());
  }
  expect(["1", "2", "3"]).toEqual(expect.arrayContaining([...seen]));
  expect(seen.size).toBeGreaterThan(1);
});

test("with 20 writers and a snapshot after each of their writes, level 0 stays below its limit (U7)", async () => {
  const { crowd, server } = await gather(20, 128 * MIB);
  const numberedKey = ({ number }: Contender, round: number): string =>
    `${String.fromCharCode(65 + number)}${round}`;
  const levelZero = async (): Promise<number> => (await crowd.finish(server.member.status())).levels[0] ?? 0;

  for (let round = 0; round < 6; round += 1) {
    await crowd.each((each) => each.items.put(numberedKey(each, round), "new"));
    expect(await timed(crowd, server.items.snapshot(`new${round}`))).toBeLessThan(AT_ONCE_MS);
    expect(await levelZero()).toBe(0);
  }
  // Overwritten values must be written out, but no writer waits for that.
  for (let round = 0; round < 6; round += 1) {
    const puts = crowd.members.map((each) => each.items.put(numberedKey(each, 0), String(round)));
    expect(await timed(crowd, Promise.all(puts))).toBeLessThan(AT_ONCE_MS);
    await crowd.finish(
      Promise.all([server.items.snapshot(round === 3 ? "s" : `again${round}`), crowd.sleep(1000)]),
    );
    expect(await levelZero()).toBeLessThan(12);
  }

  const keys = crowd.members.map((each) => numberedKey(each, 0));
  expect(await read(crowd, server, ...keys)).toEqual(keys.map(() => "3"));
});
