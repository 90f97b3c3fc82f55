import { importMutants } from "@holdfast/mutants";
import { describe, expect, test } from "vitest";
import { textOf } from "../world/member-world.ts";
import { type Crowd, increment } from "./crowd.ts";
import { follow, followed, play, type Story, type Way } from "./followers.ts";

const FILE: readonly Way[] = ["file"];
const FILES: readonly Way[] = ["file", "folder"];
const ALL: readonly Way[] = ["file", "request", "folder"];
const BOTH: readonly Way[] = ["file", "request"];

const RULES: readonly (readonly [string, Story, readonly Way[], unknown, string])[] = [
  ["a write that a deposed server lands is never read (D31)", "lostWrite", FILE, [], "feed-after-check"],
  ["a write is read as soon as it is answered (D32)", "readAfterWrite", ALL, "1", "feed-before-answer"],
  ["each short scan has a look of its own (D33)", "scanAfterWrite", FILES, "1", "read-needs-look"],
  ["each read has a look of its own (D33)", "readAfterWrite", ALL, "1", "read-needs-look"],
  [
    "a follower that wakes up late reads nothing (D34)",
    "pausedBeyondLease",
    FILES,
    "waits",
    "followed-read-needs-lease",
  ],
  [
    "a write that takes the lock from the server is read (D35)",
    "largeWrite",
    BOTH,
    300_000,
    "end-before-lock",
  ],
  [
    "a dead server's file is not read after the fail-over (D36)",
    "failOver",
    FILES,
    ["1", "1"],
    "report-ends-following",
  ],
  ["a write is read although the file has no room for it (D37)", "fullFolder", FILES, "1", "file-is-emptied"],
  ["a late follower reads what was written before it (D38)", "lateFollower", ALL, "1", "start-flushes"],
  [
    "a range that is served again has what others wrote (D38)",
    "servedAgain",
    FILE,
    300_000,
    "range-awaits-manifest",
  ],
  [
    "an item that is being renewed does not end (D39)",
    "renewalUnderWay",
    ALL,
    [true, "renewed"],
    "followers-await-overdue",
  ],
  ["a follower that was lapped reads the newest value (D40)", "lapped", FILES, "30", "only-the-mark-ends"],
  [
    "a scan has no own write without the earlier ones (D41)",
    "ownWriteAfterLook",
    ["request"],
    ["1", "1"],
    "moment-without-own-writes",
  ],
  [
    "a large write to a followed dataset is read (D49)",
    "largeWrite",
    ["folder"],
    300_000,
    "dataset-ends-its-ranges",
  ],
  [
    "so is one to a range that the server has never used (D49)",
    "largeWriteElsewhere",
    ["folder"],
    300_000,
    "dataset-ends-with-span",
  ],
];

const without = await importMutants<{ play: typeof play }>(new URL("followers.ts", import.meta.url), [
  ...new Set(RULES.map((rule) => rule[4])),
]);

test.each(RULES)("%s", async (...[_name, story, ways, seen, rule]) => {
  for (const way of ways) {
    expect(await play(story, way)).toEqual(seen);
    expect(await without(rule).play(story, way)).not.toEqual(seen);
  }
});

test.each([
  ["text", ["counter", "c1"]],
  ["bytes", ["counter", "c1"].map((name) => new TextEncoder().encode(name))],
])("tryGetMany tears no batch that lands between two of its keys in %s (D33)", async (_kind, keys) => {
  const { crowd, kernel, one, other } = await followed();
  const write = (value: string) => crowd.finish(other.items.batch(keys.map((key) => ({ key, value }))));
  const read = () => one.items.tryGetMany(keys)?.map(textOf);
  await write("1");
  expect(read()).toEqual(["1", "1"]);

  one.loop.block();
  kernel.delayWrites();
  await write("2");

  expect([read(), read(), one.items.tryGet("c1")?.value].flat()).toEqual([
    "1",
    "1",
    "2",
    "2",
    Uint8Array.of(0x32),
  ]);
});

async function commitsOf(crowd: Crowd): Promise<unknown> {
  const [server] = crowd.members;
  return server && (await crowd.finish(server.member.status())).commits;
}

test("gets, scans and reading transactions go on while the server stands still", async () => {
  const { crowd, server, one, other } = await followed();
  await crowd.finish(other.items.batch([{ key: "c1", value: "1" }, { key: "counter" }]));
  server.loop.block();
  const startMs = crowd.world.clock.now();

  const got = await one.items.getMany(["c1", "counter"]);
  const scanned = await crowd.collect(one.items.scan({ prefix: "c" }));
  const both = one.items.transaction(async (part) => [await part.get("c1"), await part.get("c2")]);

  expect([got.map(textOf), (await crowd.finish(both)).map(textOf)]).toEqual([
    ["1", undefined],
    ["1", undefined],
  ]);
  expect(scanned.map(({ key }) => textOf(key))).toEqual(["c1"]);
  expect(crowd.world.clock.now() - startMs).toBeLessThan(50);
});

test("the file of a feed loses its name, and is gone when its follower has stopped reading", async () => {
  const { crowd, kernel, one } = await followed();

  await crowd.finish(crowd.sleep(1100));
  expect([kernel.named.size, kernel.openCount]).toEqual([0, 1]);
  await crowd.finish(crowd.sleep(10_000));

  expect(kernel.openCount).toBe(0);
  expect(one.host.events).toContain("follow.ended");
});

test("a second follower gets a new file, and the first one moves to it", async () => {
  const stage = await followed();
  const { crowd, kernel, server, one, other } = stage;
  await crowd.finish(crowd.sleep(1100));
  await follow(stage, other);
  await crowd.finish(other.items.put("counter", "1"));
  await crowd.read(one);

  server.loop.block();

  expect([textOf(await one.items.get("counter")), textOf(await other.items.get("counter"))]).toEqual([
    "1",
    "1",
  ]);
  expect(kernel.openCount).toBe(1);
});

test("a member that hardly reads stops applying the writes of others", async () => {
  const { crowd, one, other } = await followed("file", 4 * 1024 * 1024);
  const batch = Array.from({ length: 3000 }, (_, index) => ({ key: `c${index}`, value: "" }));

  await crowd.finish(
    crowd.repeat(1500, () => Promise.all([other.items.batch(batch), one.items.get("counter")]), 50),
  );

  expect(one.host.lines.map(({ facts }) => facts)).toContainEqual(
    expect.objectContaining({ event: "follow.ended", reason: "few-reads" }),
  );
});

describe.each(BOTH)("by %s", (way) => {
  test("a paused follower delays no write", async () => {
    const { crowd, one, other } = await followed(way);
    const write = (): Promise<number> => crowd.repeat(100, () => other.items.put("counter", "1"));
    const before = await crowd.finish(write());

    one.loop.block();

    expect(await crowd.finish(write())).toBeGreaterThanOrEqual(before - 1);
  });

  test("a transaction sends one operation, whatever it reads", async () => {
    const { crowd, one } = await followed(way);
    const [before] = await crowd.served();

    await crowd.finish(increment(one));

    expect(((await crowd.served())[0]?.operations ?? 0n) - (before?.operations ?? 0n)).toBe(1n);
  });

  test("a long scan of a served range takes no lock from the server", async () => {
    const { crowd, one, other } = await followed(way, 1024 * 1024);
    await crowd.finish(
      one.items.batch(Array.from({ length: 1500 }, (_, at) => ({ key: `c${at}`, value: "" }))),
    );
    await crowd.finish(one.items.put("claim", "", { ephemeral: true }));
    await crowd.collect(other.items.scan());
    const before = await commitsOf(crowd);

    for (let round = 1; round <= 3; round += 1) {
      await crowd.finish(one.items.put(`c-${round}`, ""));
      expect(await crowd.collect(other.items.scan())).toHaveLength(1502 + round);
    }

    expect(await commitsOf(crowd)).toBe(before);
  });

  test("values are right across many flushes, also deleted ones", async () => {
    const { crowd, server, one, other } = await followed(way);
    for (let round = 0; round < 12; round += 1) {
      await crowd.finish(
        other.items.batch([{ key: `c${round}`, value: `${round}` }, { key: `c${round - 2}` }]),
      );
      if (round % 3 > 0) await crowd.finish(server.member.store.flush());
      const found = await crowd.finish(one.items.getMany([`c${round - 2}`, `c${round}`]));
      expect(found.map(textOf)).toEqual([undefined, `${round}`]);
    }
    expect(one.host.events).not.toContain("follow.ended");
  });

  test("a write that is too long for the feed is read", async () => {
    const { crowd, one, other } = await followed(way);

    await crowd.finish(other.items.put("counter", "x".repeat(40_000)));

    expect(await crowd.read(one)).toHaveLength(40_000);
  });

  test("a rollback reaches a follower", async () => {
    const stage = await followed(way);
    const { crowd, one, other } = stage;
    await crowd.finish(other.items.snapshot("before"));
    await crowd.finish(other.items.put("counter", "1"));
    expect(await crowd.read(one)).toBe("1");

    await crowd.finish(other.items.rollback("before"));

    expect(await crowd.read(one)).toBe("0");
  });

  test("a follower that becomes the server reads and writes", async () => {
    const { crowd, server, one, other } = await followed(way);
    await crowd.world.close(other, server);

    await crowd.finish(increment(one));

    expect(await crowd.read(one)).toBe("1");
  });
});

test("a look that waits for a server can be cancelled", async () => {
  const { crowd, server, one } = await followed("request");
  const aborter = new AbortController();
  server.loop.block();

  const read = one.items.get("counter", { signal: aborter.signal });
  await crowd.finish(crowd.sleep(5));
  aborter.abort();

  await expect(read).rejects.toMatchObject({ code: "ERR_HOLDFAST_CANCELLED" });
});

test("writes to many served ranges share one operation", async () => {
  const { crowd, server, one } = await followed();
  for (const key of "defg") await crowd.contend(key);
  const slotCount = await crowd.slotCount(server);

  await crowd.finish(Promise.all(["c", "d", "e", "f", "g"].map((key) => one.items.put(key, "1"))));

  expect(await crowd.slotCount(server)).toBe(slotCount);
});
