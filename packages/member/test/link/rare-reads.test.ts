/* Reads without a lease (W27 in docs/internals/protocols/members.md). */
import { DeviceError } from "@holdfast/environment";
import { importMutants } from "@holdfast/mutants";
import { formatVolume } from "@holdfast/volume/internal";
import { beforeAll, describe, expect, test } from "vitest";
import { textOf } from "../world/member-world.ts";
import { atRest, follow, LAPSE_MS, readAlone, readAroundWrite, type Stage, warm } from "./rare-readers.ts";

/** Counts the timers that fire in `one` from now on. */
function countTimers({ one: { host } }: Stage): { count: number } {
  const [fired, at] = [{ count: 0 }, host.clock.at.bind(host.clock)];
  host.clock.at = (deadlineMs, action) =>
    at(deadlineMs, () => {
      fired.count += 1;
      action();
    });
  return fired;
}

async function readEvery(gapMs: number, count: number, { world, one }: Stage): Promise<void> {
  for (let done = 0; done < count; done += 1) {
    const [value] = await Promise.all([one.items.get("key"), world.clock.advance(gapMs)]);
    expect(textOf(value)).toBe("old");
  }
}

test.each([
  ["member", "get"],
  ["member", "getMany"],
  ["member", "query"],
  ["member", "scan"],
  ["member", "transaction"],
  ["server", "get"],
  ["principal", "get"],
  ["follower", "get"],
  ["follower", "getMany"],
  ["follower", "query"],
  ["follower", "scan"],
  ["follower", "transaction"],
] as const)("a %s needs no message for a rare %s, and never finds a replaced value", async (role, read) => {
  expect(await readAroundWrite(role, read)).toEqual(["old", "nothing"]);
});

test("a member that is away reads until a new server is elected", async () => {
  const stage = await atRest();
  const { world, server, one, other } = stage;
  await warm(stage, one);
  one.loop.block();
  await world.finish(other.items.put("own", "1"));
  await world.until(() => server.host.events.includes("member.away"));
  await world.clock.advance(LAPSE_MS);
  expect(await readAlone(stage, one)).toBe("old");

  server.host.kill();
  await world.finish(other.items.put("key", "new"));

  expect(await readAlone(stage, one)).toBe("nothing");
});

test("rare reads need no message again after the eviction of another member", async () => {
  const stage = await atRest();
  await warm(stage, stage.one);
  await stage.world.finish(stage.other.items.put("own", "1"));
  stage.other.host.kill();
  await stage.world.finish(stage.server.items.put("own", "2"));

  await warm(stage, stage.one);

  expect(await readAlone(stage, stage.one)).toBe("old");
});

test.each(["lock", "feed"])("five reads a second from a %s let no timer fire", async (source) => {
  const stage = await atRest();
  if (source === "feed") await follow(stage);
  await readEvery(200, 100, stage);
  const timers = countTimers(stage);

  await readEvery(200, 100, stage);

  expect(timers.count).toBe(0);
  expect(stage.one.host.events).not.toContain("follow.ended");
});

test("frequent reads take a lease, and give it up when they become rare", async () => {
  const stage = await atRest();
  const { file } = stage.one;
  await warm(stage, stage.one);
  await readEvery(2, 100, stage);
  file.readsCount = 0;

  await readEvery(2, 800, stage);
  expect(file.readsCount).toBe(0);

  await readEvery(200, 10, stage);
  expect(file.readsCount).toBeGreaterThan(0);
});

test("reads go on under a lease while every check has to wait", async () => {
  const stage = await atRest();
  await warm(stage, stage.one);
  stage.one.file.isSlow = true;

  expect(textOf(await stage.world.finish(stage.one.items.get("key")))).toBe("old");
  expect(await readAlone(stage, stage.one)).toBe("old");
});

test("a rare read fails on a file that was replaced", async () => {
  const stage = await atRest();
  await warm(stage, stage.one);
  const facts = { device: "memory", offsetBytes: 0n, lengthBytes: 0 };
  const error = new DeviceError("ERR_HOLDFAST_DEVICE_REPLACED", "the file was replaced", facts);
  stage.one.file.nameError = error;

  await expect(stage.world.finish(stage.one.items.get("key"))).rejects.toBe(error);
});

test.each(["one", "server"] as const)(
  "a rare read of %s finds nothing of a volume that was formatted anew",
  async (name) => {
    const stage = await atRest();
    const { device, random } = stage.world;
    await warm(stage, stage[name]);

    expect(await readAlone(stage, stage[name])).toBe("old");

    await formatVolume(device, { label: "new", votes: 1, termsMax: 16 }, random);

    expect(await readAlone(stage, stage[name])).toBe("nothing");
  },
);

test("a range with a slow writer stays served for a follower that reads rarely", async () => {
  const stage = await atRest();
  const { world, other } = stage;
  await follow(stage);

  for (let count = 0; count < 80; count += 1) {
    await world.finish(other.items.put("key", "old"));
    await readEvery(250, 2, stage);
  }

  const { served } = await world.finish(other.member.status());
  expect(served[0]?.seconds).toBeGreaterThanOrEqual(40);
  // The writes, the reads that began the following, and a few reports.
  expect(served[0]?.operations).toBeLessThan(110);
});

describe("a read is stale", { tags: "long" }, () => {
  const CASES = [
    ["rare-read-checks", "member", "get"],
    ["rare-read-checks", "member", "scan"],
    ["rare-read-checks", "member", "transaction"],
    ["shared-check-follows", "member", "getMany"],
    ["shared-check-follows", "follower", "query"],
    ["read-check-ends-first", "member", "get"],
    ["check-sees-evictions", "member", "get"],
    ["rare-read-checks", "server", "get"],
    ["rare-read-checks", "principal", "get"],
    ["rare-read-checks", "follower", "get"],
  ] as const;
  let without: (rule: string) => { readAroundWrite: typeof readAroundWrite };

  beforeAll(async () => {
    const rules = new Set(CASES.map(([rule]) => rule));
    without = await importMutants(new URL("rare-readers.ts", import.meta.url), [...rules]);
  });

  test.each(CASES)("without the rule %s, in a %s's %s", async (rule, role, read) => {
    expect(await without(rule).readAroundWrite(role, read)).toEqual(["old", "old"]);
  });
});
