/*
 * Processes that are starved, busy or stopped (Y10 and Y11, docs/internals/protocols/patience.md).
 */
import { MIB, type ProcessActivity, type Processes, UNKNOWN_PROCESS } from "@holdfast/environment/internal";
import { describe, expect, test } from "vitest";
import { EventLoop } from "../world/event-loop.ts";
import { linesOf } from "../world/hosts.ts";
import { MemberWorld, type TestMember, textOf } from "../world/member-world.ts";

type Condition = "starved" | "computing" | "sleeping" | "stopped";

interface Process extends TestMember {
  readonly loop: EventLoop;
  /** Blocks its event loop, for this reason. */
  hold(condition: Condition): void;
}

/** Three processes that have each written a key; the first one serves. */
async function service({ isOneKernel = true } = {}) {
  const world = await MemberWorld.format({ sizeBytes: 64 * MIB });
  const conditions = new Map<number, Condition>();
  const activityOf = ({ pid }: { readonly pid: number }): ProcessActivity => {
    const condition = conditions.get(pid) ?? "sleeping";
    const states = {
      starved: "runnable",
      computing: "runnable",
      sleeping: "waiting",
      stopped: "stopped",
    } as const;
    return { state: states[condition], ranMs: condition === "computing" ? world.clock.now() : 0 };
  };
  const put = ({ member }: TestMember, key: string): Promise<void> =>
    member.dataset().then((dataset) => dataset.put(key, "value"));
  const open = async (pid: number, key?: string): Promise<Process> => {
    const loop = new EventLoop();
    const processes: Processes = {
      own: { ...UNKNOWN_PROCESS, bootId: "boot", pid },
      isGone: () => Promise.resolve(false),
      activityOf: isOneKernel ? activityOf : undefined,
    };
    const opened = await world.open({ loop, processes });
    if (key !== undefined) await world.finish(put(opened, key));
    const hold = (condition: Condition): void => {
      conditions.set(pid, condition);
      loop.block();
    };
    return { ...opened, loop, hold };
  };
  const all = [await open(1, "a"), await open(2, "b"), await open(3, "c")] as const;
  const [server, member, other] = all;
  const get = ({ member: reader }: TestMember, key: string) =>
    reader.dataset().then((dataset) => dataset.get(key));
  const tookMs = async (work: Promise<unknown>): Promise<number> => {
    const sinceMs = world.clock.now();
    await world.finish(work);
    return world.clock.now() - sinceMs;
  };
  /** Lets a process compute for a second between its turns, until the work is done. */
  const turnsFor = async (process: Process, work: Promise<unknown>, turnsMin = 0): Promise<number> => {
    const state = { isDone: false };
    void work.finally(() => (state.isDone = true));
    let turns = 0;
    for (; (!state.isDone || turns < turnsMin) && turns < 60; turns += 1) {
      process.hold("computing");
      await world.clock.advance(1000);
      await process.loop.unblock();
    }
    return turns;
  };
  const count = (event: string): number => linesOf(all, event).length;
  return { world, server, member, other, put, get, tookMs, turnsFor, count };
}

describe("on one kernel (Y10)", () => {
  test.each(["server", "member"] as const)(
    "a %s that waits 15 s for a processor is not deposed, evicted or disconnected",
    async (role) => {
      const { world, other, get, count, ...processes } = await service();
      const starved = processes[role];

      starved.hold("starved");
      const read = get(other, role === "server" ? "a" : "b");
      await world.clock.advance(15_000);
      await starved.loop.unblock();

      expect(textOf(await world.finish(read))).toBe("value");
      expect([count("election.won"), count("session.peer-down"), starved.losses]).toEqual([1, 0, []]);
    },
  );

  test.each([
    { role: "server", key: "a", withinMs: 700 },
    { role: "member", key: "b", withinMs: 2600 },
  ] as const)("the key of a stopped $role is free as soon as ever", async ({ role, key, withinMs }) => {
    const { other, get, tookMs, ...processes } = await service();

    processes[role].hold("stopped");

    expect(await tookMs(get(other, key))).toBeLessThan(withinMs);
  });

  test.each(["computing", "sleeping"] as const)(
    "a member that goes on %s gets one long turn more, and then gives way",
    async (condition) => {
      const { member, other, get, tookMs } = await service();

      member.hold(condition);
      const waitedMs = await tookMs(get(other, "b"));

      expect(waitedMs).toBeGreaterThan(3400);
      expect(waitedMs).toBeLessThan(4200);
    },
  );

  test("a server that computes in slices of a second stays, and answers", async () => {
    const { server, other, put, turnsFor, count } = await service();

    expect(await turnsFor(server, put(other, "a"), 10)).toBeLessThan(40);
    expect([count("election.won"), server.losses]).toEqual([1, []]);
  });

  test("a member that has just begun to compute in slices of a second is waited for by a new server", async () => {
    const { server, member, put, turnsFor } = await service();

    server.host.kill();

    expect(await turnsFor(member, put(member, "z"))).toBeLessThan(30);
    expect(member.losses).toEqual([]);
  });

  test("a starved member is waited for by a new server", async () => {
    const { world, server, member, other, get } = await service();

    member.hold("starved");
    server.host.kill();
    const read = get(other, "b");
    await world.clock.advance(12_000);
    await member.loop.unblock();

    expect(textOf(await world.finish(read))).toBe("value");
    expect(member.losses).toEqual([]);
  });
});

describe("where the kernel cannot be asked (Y11)", () => {
  test("a member that computes in slices of a second keeps its connection and its named lock, and completes a put", async () => {
    const { world, member, put, turnsFor, count } = await service({ isOneKernel: false });
    const lock = await world.finish(member.member.namedLocks.lock("job"));
    const greetedCount = count("session.greeted");

    await turnsFor(member, Promise.resolve(), 10);

    expect(await turnsFor(member, put(member, "z"))).toBeLessThan(12);
    expect([count("session.greeted"), lock.isHeld, member.losses]).toEqual([greetedCount, true, []]);
  });

  test("such a member gets through the greeting after its connection broke", async () => {
    const { world, member, put, turnsFor } = await service({ isOneKernel: false });
    await turnsFor(member, Promise.resolve(), 5);

    world.network.cut();

    expect(await turnsFor(member, put(member, "z"))).toBeLessThan(30);
    expect(member.losses).toEqual([]);
  });

  test("false alarms cease, and the usual times return afterwards", async () => {
    const { world, member, other, get, tookMs, turnsFor, count } = await service({ isOneKernel: false });

    await turnsFor(member, Promise.resolve(), 20);
    const alarmsCount = count("session.peer-down");
    await world.clock.advance(60_000);
    member.hold("stopped");

    expect(alarmsCount).toBeGreaterThan(0);
    expect(alarmsCount).toBeLessThan(7);
    expect(await tookMs(get(other, "b"))).toBeLessThan(2700);
  });
});

test("heartbeats yield while the server is late, without a false alarm, and return afterwards (Y14)", async () => {
  const world = await MemberWorld.format();
  const loop = new EventLoop();
  let sentCount = 0;
  const dial = async (address: string) => {
    const stream = await world.network.dial(address);
    const write = stream.write.bind(stream);
    return Object.assign(stream, { write: (bytes: Uint8Array) => ((sentCount += 1), write(bytes)) });
  };
  const network = { dial, listen: world.network.listen.bind(world.network) };
  const all = [await world.open({ loop, rests: true }), await world.open({ network, rests: true })];
  const sentIn = async (seconds: number, { isLate }: { readonly isLate: boolean }): Promise<number> => {
    sentCount = 0;
    for (let slice = 0; slice < 8 * seconds; slice += 1) {
      if (isLate) loop.block();
      await world.clock.advance(125);
      await loop.unblock();
    }
    return sentCount;
  };

  await sentIn(10, { isLate: true });
  const whileLate = await sentIn(5, { isLate: true });
  await sentIn(20, { isLate: false });
  const afterwards = await sentIn(5, { isLate: false });

  expect(whileLate).toBeLessThan(20);
  expect(afterwards).toBeGreaterThan(40);
  const events = ["session.peer-down", "session.disconnected", "election.won"];
  expect(events.map((event) => linesOf(all, event).length)).toEqual([0, 0, 1]);
});

describe("while the server is starved", () => {
  /** Lets the server's turns come 125 ms late, for at least 3 s and until the work is done. */
  async function starve({ world, server }: Awaited<ReturnType<typeof service>>, work?: Promise<unknown>) {
    const state = { isDone: work === undefined };
    const done = work?.finally(() => (state.isDone = true));
    for (let slice = 0; slice < 24 || !state.isDone; slice += 1) {
      server.hold("starved");
      await world.clock.advance(125);
      await server.loop.unblock();
    }
    await done;
  }

  test("each lease is stretched once, and has its usual length again afterwards (Y14)", async () => {
    const parts = await service();
    const leasesMs = () =>
      linesOf([parts.server], "member.times-changed").map((facts) => Reflect.get(facts, "ownLeaseMs"));

    for (let round = 0; round < 5; round += 1) await starve(parts);
    const whileStarved = leasesMs();
    await parts.world.clock.advance(40_000);

    // The server's own member reads nothing, and so renews no lease.
    expect(whileStarved).toEqual([3700, 3700]);
    expect(leasesMs().slice(2)).toEqual([100, 100]);
  });

  test("no lock changes hands, because a range is served from its first write (Y15)", async () => {
    const parts = await service();
    const { member, other, put, world } = parts;
    await starve(parts);

    await starve(parts, Promise.all([put(member, "new"), put(other, "b")]));

    const { served } = await world.finish(other.member.status());
    expect(served.map(({ firstByte }) => String.fromCharCode(firstByte)).toSorted()).toEqual(["b", "n"]);
  });
});
