/*
 * Members that have a timer only while they wait for something (docs/internals/protocols/election.md).
 */
import { deviceWith, UNKNOWN_PROCESS } from "@holdfast/environment/internal";
import type { Dataset } from "@holdfast/datasets";
import { importMutant } from "@holdfast/mutants";
import { DEFAULT_MEMBER_TIMING } from "@holdfast/volume/internal";
import { describe, expect, test } from "vitest";
import { EventLoop } from "../world/event-loop.ts";
import { linesOf } from "../world/hosts.ts";
import { type TestMember, textOf } from "../world/member-world.ts";
import { CALM_MS, RestingWorld } from "../world/resting-world.ts";

const { quorum, recoveryMs, memberTimeoutMs, session } = DEFAULT_MEMBER_TIMING;

/** The wait for a paused server: the time-out of the election, and the election itself. */
const FAIL_OVER_MS = 600;

type World = typeof RestingWorld;

/** Resting members, of which the one at `stopped` has a loop that can be blocked. */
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

/** Starts a watch, and returns its next change. */
async function awaitNews(world: RestingWorld["world"], items: Dataset) {
  const watcher = items.watch();
  await world.finish(watcher.ready);
  return { next: watcher[Symbol.asyncIterator]().next() };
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

  test("gives current values and the news of a watch at once, and rests again", async () => {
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

  test("stays awake beside a member that cannot rest", async () => {
    const place = await RestingWorld.sleeping(2, (index) => (index === 1 ? { rests: false } : {}));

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

describe("a volume with few calls", () => {
  test("has no heartbeats between them", async () => {
    const { place, world, members } = await scene(4, 0);
    let timersCount = 0;

    for (let second = 0; second < 20; second += 1) {
      await world.finish(members[1].member.status());
      timersCount += (await place.doneIn(1000)).timers;
    }

    // Heartbeats take 40 timers a second.
    expect(timersCount).toBeLessThan(5 * 20);
  });

  test("shows a paused member in its status, and keeps that member", async () => {
    const { world, members, loop } = await scene(3, 2);
    loop.block();

    await world.finish(members[1].member.status());
    await world.clock.advance(CALM_MS);
    const status = await world.finish(members[1].member.status());
    await loop.unblock();
    await world.finish(members[2].member.status());

    expect(status.members.filter(({ isAway }) => isAway)).toHaveLength(1);
  });

  test("shows a stopped process in its first status", async () => {
    const place = await RestingWorld.sleeping(3, (pid) => ({
      processes: {
        own: { ...UNKNOWN_PROCESS, bootId: "boot", pid },
        isGone: async () => false,
        activityOf: (process) => ({ state: process.pid === 2 ? "stopped" : "waiting", ranMs: 0 }),
      },
    }));

    const status = await place.world.finish((place.members[1] as TestMember).member.status());

    expect(status.members.filter(({ isConnected }) => !isConnected)).toHaveLength(1);
  });

  test("does not show idle members as paused to a command that has replaced its paused server", async () => {
    const { place, world, members, loop } = await scene(3, 0);
    loop.block();

    const device = Object.defineProperty(deviceWith(world.device, {}), "isCached", { value: true });
    const status = await world.finish((await place.open({ rests: false, device })).member.status());

    const connected = status.members.filter(({ isConnected }) => isConnected).map(({ rid }) => rid);
    expect(connected).toEqual(expect.arrayContaining([members[1].member.rid, members[2].member.rid]));
  });

  test("takes no long turn of a caller for a pause of the server", async () => {
    const { place, world, members, loop } = await scene(3, 1);

    const answer = members[1].member.status();
    loop.block();
    await world.clock.advance(3000);
    await loop.unblock();
    await world.finish(answer);
    await world.clock.advance(CALM_MS);

    expect(place.electionsCount).toBe(1);
  });
});

describe("a paused server is replaced", () => {
  type Scene = Awaited<ReturnType<typeof scene>>;
  const callOfLast =
    async ({ place }: Scene) =>
    () =>
      void place.members.at(-1)?.member.status();
  const CASES = [
    { by: "a call (Y18)", rule: "waiter-pings", count: 3, withinMs: FAIL_OVER_MS, prepare: callOfLast },
    {
      by: "a standby's call (Y18)",
      rule: "waiting-standby-votes",
      count: 7,
      withinMs: FAIL_OVER_MS,
      prepare: callOfLast,
    },
    {
      by: "a voter that was woken (Y17)",
      rule: "hints-need-heartbeats",
      count: 3,
      withinMs: FAIL_OVER_MS,
      prepare:
        async ({ place }: Scene) =>
        () =>
          void place.knockAtAll(),
    },
    {
      by: "a watcher (Y19)",
      rule: "watcher-pings",
      count: 3,
      withinMs: memberTimeoutMs + FAIL_OVER_MS,
      prepare: async ({ world, items }: Scene) => (await awaitNews(world, await items(1)), () => {}),
    },
  ];

  test.each(CASES)("by $by, but not without $rule", async ({ rule, count, withinMs, prepare }) => {
    const electionsIn = async (Place: World): Promise<number> => {
      const made = await scene(count, 0, Place);
      const wait = await prepare(made);
      await made.world.clock.advance(CALM_MS);
      made.loop.block();
      wait();
      await made.world.clock.advance(withinMs);
      return made.place.electionsCount;
    };

    expect([await electionsIn(RestingWorld), await electionsIn(await mutantWorld(rule))]).toEqual([2, 1]);
  });

  test("by the claim of a free named lock", async () => {
    const { place, world, members, loop } = await scene(3, 0);
    await world.finish(members[1].member.namedLocks.lock("first"));
    await world.clock.advance(CALM_MS + 10);

    loop.block();
    void members[1].member.namedLocks.lock("second");
    await world.clock.advance(FAIL_OVER_MS);

    expect(place.electionsCount).toBe(2);
  });

  test("by a watcher, who then hears of an expiry", async () => {
    const { world, loop, items, timed } = await scene(3, 0);
    const second = await items(1);
    await world.finish(second.put("reminder", "now", { expiresMs: 3 * CALM_MS }));
    const { next } = await awaitNews(world, second);
    await world.clock.advance(3 * CALM_MS - 100);

    loop.block();

    expect(await timed(next)).toBeLessThan(2 * memberTimeoutMs);
  });
});

describe("a resting server", () => {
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
    "that stands still is replaced by the first call, %i ms into a second, and no idle member delays that",
    async (ms) => {
      const { electionsCount, tookMs } = await failOver(RestingWorld, ms);

      expect(electionsCount).toBe(1);
      expect(tookMs).toBeLessThan(FAIL_OVER_MS);
    },
  );

  test("but an idle member does, if the successor does not wake it (Y21)", async () => {
    const Place = await mutantWorld("successor-knocks");

    const runs = await Promise.all([0, 250, 500, 750].map((ms) => failOver(Place, ms)));

    expect(Math.max(...runs.map(({ tookMs }) => tookMs))).toBeGreaterThanOrEqual(
      quorum.electionTimeoutMs + recoveryMs,
    );
  });
});

describe("a new server, beside a process that the kernel shows as alive,", () => {
  async function withBlocked(pid: number) {
    const dead = new Set<number>();
    const loop = new EventLoop();
    const place = await RestingWorld.sleeping(3, (index) => ({
      ...(index === pid && { loop }),
      processes: {
        own: { ...UNKNOWN_PROCESS, bootId: "boot", pid: index },
        isGone: async (process) => dead.has(process.pid),
        activityOf: (process) => (dead.has(process.pid) ? undefined : { state: "waiting", ranMs: 0 }),
      },
    }));
    const [server, other, caller] = place.members as [TestMember, TestMember, TestMember];
    const items = await place.world.finish(caller.member.dataset());
    await place.world.clock.advance(2 * CALM_MS);
    loop.block();
    await place.world.clock.advance(CALM_MS);
    if (pid !== 0) {
      server.host.kill();
      dead.add(0);
    }
    return { world: place.world, loop, other, items };
  }

  test.each([
    { role: "member", pid: 1 },
    { role: "server", pid: 0 },
  ])("does not keep a call waiting 9 s for a $role that has long been blocked", async ({ pid }) => {
    const { world, items } = await withBlocked(pid);
    const beganMs = world.clock.now();

    await world.finish(items.put("key", "value"));

    expect(world.clock.now() - beganMs).toBeLessThan(3200);
  });

  test("keeps a blocked member while no call waits", async () => {
    const { world, loop, other } = await withBlocked(1);

    await world.clock.advance(6000);
    await loop.unblock();
    await world.finish(other.member.status());

    expect(other.losses).toEqual([]);
  });

  test("waits for the report of a member that turns its event loop once a second", async () => {
    const { world, loop, other, items } = await withBlocked(1);
    const put = items.put("key", "value");

    for (let turn = 0; turn < 10; turn += 1) {
      loop.block();
      await world.clock.advance(1000);
      await loop.unblock();
    }
    await world.finish(Promise.all([put, other.member.status()]));

    expect(other.losses).toEqual([]);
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
    if (stopped === 0) await awaitNews(world, await items(2));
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

  test("but not if its server sends no pings (Y20)", async () => {
    expect(await evictionsOfOwner(await mutantWorld("owners-are-pinged"), 1)).toBe(0);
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
