/*
 * Members without timers and heartbeats, while no process uses their volume (docs/protocols/election.md).
 */
import { importMutant } from "@holdfast/mutants";
import { DEFAULT_MEMBER_TIMING } from "@holdfast/volume/internal";
import { describe, expect, test } from "vitest";
import { EventLoop } from "../world/event-loop.ts";
import { linesOf } from "../world/hosts.ts";
import { type TestMember, textOf } from "../world/member-world.ts";
import { CALM_MS, RestingWorld } from "../world/resting-world.ts";

const { quorum, recoveryMs, memberTimeoutMs, session } = DEFAULT_MEMBER_TIMING;

type World = typeof RestingWorld;

/** Sleeping members, of which the one at `stopped` has a loop that can be blocked. */
async function scene(count: number, stopped: number, Place: World = RestingWorld) {
  const loop = new EventLoop();
  const place = await Place.sleeping(count, (index) => (index === stopped ? { loop } : {}));
  const { world } = place;
  const members = place.members as [TestMember, TestMember, TestMember];
  const items = (index: 0 | 1 | 2) => world.finish(members[index].member.dataset());
  const timed = async (work: Promise<unknown>): Promise<number> => {
    const beganMs = world.clock.now();
    await world.finish(work);
    return world.clock.now() - beganMs;
  };
  return { place, world, members, loop, items, timed };
}

async function mutantWorld(rule: string): Promise<World> {
  const url = new URL("../world/resting-world.ts", import.meta.url);
  return (await importMutant<{ RestingWorld: World }>(url, [rule])).RestingWorld;
}

describe("a volume that nobody uses", () => {
  test.each([1, 3, 7])("costs %i members no request to the device, and next to no timer", async (count) => {
    const place = await RestingWorld.sleeping(count);

    const done = await place.doneIn(60_000);

    expect(done).toMatchObject({ reads: 0, writes: 0 });
    expect(done.timers).toBeLessThan(4 * count);
  });

  test("gives current values and the news of a watch at once, and falls asleep again", async () => {
    const { place, world, items, timed } = await scene(3, 0);
    const [first, second] = [await items(1), await items(2)];
    await world.finish(first.put("key", "old"));
    await world.finish(second.get("key"));
    const watcher = second.watch();
    await world.finish(watcher.ready);
    const news = watcher[Symbol.asyncIterator]().next();
    await world.clock.advance(CALM_MS);
    const asleep = await place.doneIn(100_000);

    const tookMs = await timed(Promise.all([first.put("key", "new"), news]));

    // Awake, they have more than 5,000. The upkeep of the journal and of the log wakes them briefly.
    expect(asleep.timers).toBeLessThan(600);
    expect(tookMs).toBeLessThan(quorum.heartbeatMs);
    expect(textOf(await world.finish(second.get("key")))).toBe("new");
    await world.clock.advance(CALM_MS);
    expect((await place.doneIn(100_000)).timers).toBeLessThan(600);
    expect(place.electionsCount).toBe(1);
  });

  test("shows its members to a search for living voters", async () => {
    const place = await RestingWorld.sleeping(3);

    expect(await place.livingRids()).toEqual(new Set(place.members.map(({ member }) => member.rid)));
  });

  test("stays awake beside a member that cannot sleep", async () => {
    const place = await RestingWorld.sleeping(2, (index) => (index === 1 ? { watchWrites: undefined } : {}));

    expect((await place.doneIn(10_000)).timers).toBeGreaterThan(100);
    expect(place.electionsCount).toBe(1);
  });

  test("stays awake if the looks never show a write", async () => {
    const looks: ((isWritten: boolean) => void)[] = [];
    const watchWrites = (onLook: (isWritten: boolean) => void) => (looks.push(onLook), () => {});
    const place = await RestingWorld.sleeping(1, () => ({ watchWrites }));

    for (let count = 0; count < 10; count += 1) looks[0]?.(false);

    expect((await place.doneIn(10_000)).reads).toBeGreaterThan(10);
  });
});

describe("a sleeping server", () => {
  test.each([0, 250, 500, 750])(
    "stays when a voter comes that cannot reach it, %i ms into a second",
    async (ms) => {
      const place = await RestingWorld.sleeping(2);
      await place.world.clock.advance(ms);

      const stranger = place.beginStranger();
      await place.world.clock.advance(10_000);

      expect(linesOf([stranger], "election.started")).toEqual([]);
    },
  );

  test("that dies is replaced within the usual time", async () => {
    const { place, world, members, timed } = await scene(3, 0);

    members[0].host.kill();

    const tookMs = await timed(world.until(() => place.electionsCount === 2));
    expect(tookMs).toBeLessThanOrEqual(quorum.electionTimeoutMs + quorum.heartbeatMs);
  });

  async function failOver(Place: World, ms: number) {
    const { place, world, loop, items, timed } = await scene(3, 0, Place);
    const second = await items(1);
    await world.clock.advance(CALM_MS + ms);
    loop.block();
    await world.clock.advance(60_000);
    const electionsCount = place.electionsCount;
    const tookMs = await timed(second.put("key", "value"));
    await world.clock.advance(CALM_MS);
    return { electionsCount, tookMs };
  }

  test.each([0, 250, 500, 750])(
    "that stands still is replaced by the first call, %i ms into a second, and no sleeper delays that",
    async (ms) => {
      const { electionsCount, tookMs } = await failOver(RestingWorld, ms);

      expect(electionsCount).toBe(1);
      expect(tookMs).toBeLessThan(quorum.electionTimeoutMs + recoveryMs);
    },
  );

  test("but a sleeper does, if the successor does not wake it", async () => {
    const Place = await mutantWorld("successor-wakes-sleepers");

    const runs = await Promise.all([0, 250, 500, 750].map((ms) => failOver(Place, ms)));

    expect(Math.max(...runs.map(({ tookMs }) => tookMs))).toBeGreaterThanOrEqual(
      quorum.electionTimeoutMs + recoveryMs,
    );
  });
});

describe("a member that stands still on an idle volume", () => {
  test("loses its cached lock in the usual time after another one asks for it", async () => {
    const { world, loop, items, timed } = await scene(3, 1);
    await world.finish((await items(1)).put("key", "old"));
    const third = await items(2);
    await world.clock.advance(6 * CALM_MS);
    loop.block();
    await world.clock.advance(CALM_MS);

    const tookMs = await timed(third.put("key", "new"));

    expect(tookMs).toBeLessThanOrEqual(session.peerTimeoutMs + memberTimeoutMs + 3 * quorum.heartbeatMs);
  });

  async function evictionsOfOwner(Place: World, stopped: 0 | 1): Promise<number> {
    const { world, members, loop, items } = await scene(3, stopped, Place);
    await world.finish((await items(stopped)).put("key", "here", { ephemeral: true }));
    await world.clock.advance(6 * CALM_MS);
    loop.block();
    await world.clock.advance(CALM_MS);
    return linesOf(members, "member.evicted").length;
  }

  test.each([0, 1] as const)(
    "is evicted without any call if it owns an ephemeral item (member %i)",
    async (index) => {
      expect(await evictionsOfOwner(RestingWorld, index)).toBe(1);
    },
  );

  test("but not if its server sleeps all the same", async () => {
    expect(await evictionsOfOwner(await mutantWorld("owners-stay-awake"), 1)).toBe(0);
  });

  test("loses a named lock to a member that waits for it, though it serves", async () => {
    const { world, members, loop, timed } = await scene(3, 0);
    await world.finish(members[0].member.namedLocks.lock("job"));
    const next = members[1].member.namedLocks.lock("job");
    await world.clock.advance(6 * CALM_MS);

    loop.block();

    expect(await timed(next)).toBeLessThan(CALM_MS);
  });
});
