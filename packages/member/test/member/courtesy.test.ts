import { MIB, type Processes } from "@holdfast/environment/internal";
import { processOf } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { DEFAULT_MEMBER_TIMING, EvictedError } from "@holdfast/volume/internal";
import { EventLoop } from "../world/event-loop.ts";
import { MemberWorld, type TestMember, type TestOptions, textOf } from "../world/member-world.ts";

/** Virtual time for an eviction that waits for no deadline. */
const AT_ONCE_MS = 100;

/** A server, and a member that has written the key "k" and whose event loop can be blocked. */
async function pair(serverOptions: TestOptions = {}, idleOptions: TestOptions = {}) {
  const world = await MemberWorld.format({ sizeBytes: 16 * MIB });
  const loop = new EventLoop();
  const server = await world.open(serverOptions);
  const idle = await world.open({ loop, ...idleOptions });
  const put = ({ member }: TestMember, key: string, value: string): Promise<void> =>
    world.finish(member.dataset().then((data) => data.put(key, value)));
  const get = async ({ member }: TestMember, key: string): Promise<string | undefined> =>
    textOf(await world.finish(member.dataset().then((data) => data.get(key))));
  const logged = (event: string): Promise<void> => {
    const from = server.host.lines.length;
    return world.until(() => server.host.events.includes(event, from));
  };
  const goAway = (): Promise<void> => {
    loop.block();
    return logged("member.away");
  };
  const timed = async (action: () => Promise<unknown>): Promise<number> => {
    const sinceMs = world.clock.now();
    await action();
    return world.clock.now() - sinceMs;
  };
  await put(idle, "k", "1");
  return { world, loop, server, idle, put, get, logged, goAway, timed };
}

function endsOfCourtesy({ host }: TestMember): readonly object[] {
  return host.lines.map(({ facts }) => facts).filter(({ event }) => event === "member.courtesy-ended");
}

/** Breaks a member's connections and keeps it from dialling, until the returned function is called. */
function cutOff(world: MemberWorld, { host: { transport } }: TestMember): () => void {
  const dial = transport.dial.bind(transport);
  Object.assign(transport, { dial: () => Promise.reject(new Error("cut off")) });
  world.network.cut();
  return () => void Object.assign(transport, { dial });
}

test("a member that stood still beyond every time-out goes on, and status shows it meanwhile (Y1, Recovery 21)", async () => {
  const { world, loop, server, idle, put, get, goAway } = await pair();
  const shown = async (): Promise<unknown> =>
    (await world.finish(server.member.status())).members.find(({ rid }) => rid === idle.member.rid);
  await goAway();
  await put(server, "other", "1");
  await world.clock.advance(DEFAULT_MEMBER_TIMING.session.forgetMs);
  expect(await shown()).toMatchObject({ isAway: true, isConnected: false, isEvicted: false });

  await loop.unblock();

  expect([await get(idle, "k"), await get(idle, "other")]).toEqual(["1", "1"]);
  await put(idle, "k", "2");
  expect(await get(server, "k")).toBe("2");
  expect(await shown()).toMatchObject({ isAway: false, isConnected: true });
  expect([idle.losses, server.member.report().isServing]).toEqual([[], true]);
  expect(server.host.events).toContain("member.returned");
});

test("a member whose network was cut goes on, although others have read what it reads (Y1)", async () => {
  const { world, server, idle, put, get, logged } = await pair({}, { listenAddress: undefined });
  await get(idle, "shared");
  const heal = cutOff(world, idle);
  await logged("member.away");
  await get(server, "shared");
  await put(idle, "k", "while away");

  heal();

  expect([await get(idle, "k"), await get(server, "k")]).toEqual(["while away", "while away"]);
  expect(idle.losses).toEqual([]);
});

test("a conflicting request evicts a member that is away at once, and finds its writes (Y2, Recovery 21)", async () => {
  const { loop, server, idle, put, get, goAway, timed } = await pair();
  await goAway();

  expect(await timed(async () => expect(await get(server, "k")).toBe("1"))).toBeLessThan(AT_ONCE_MS);

  await put(server, "k", "2");
  await loop.unblock();
  await expect(get(idle, "k")).rejects.toBeInstanceOf(EvictedError);
  expect(endsOfCourtesy(server)).toMatchObject([{ reason: "wanted" }]);
});

test("a member whose lock is already wanted at its deadline gets no courtesy (Y2)", async () => {
  const { loop, server, get } = await pair();
  loop.block();

  expect(await get(server, "k")).toBe("1");

  expect(server.host.events).not.toContain("member.away");
});

test("a member that is away is evicted when its process ends, and its blocks come back (Y3)", async () => {
  let isGone = false;
  const processes = (pid: number): Processes => ({
    own: processOf(pid),
    isGone: () => Promise.resolve(isGone),
  });
  const { world, goAway, logged, timed } = await pair(
    { processes: processes(1) },
    { processes: processes(2) },
  );
  await goAway();
  await world.clock.advance(3000);

  isGone = true;

  expect(await timed(() => logged("quarantine.released"))).toBeLessThan(1000 + AT_ONCE_MS);
});

test("an operator fences a member that is away without a wait (Y3)", async () => {
  const { world, server, idle, get, goAway, timed } = await pair();
  await goAway();

  const tookMs = await timed(() => world.finish(server.member.fence(idle.member.rid, { operator: "ada" })));

  expect(tookMs).toBeLessThan(AT_ONCE_MS);
  expect(await get(server, "k")).toBe("1");
});

test("courtesy ends after courtesyMs, counted anew for each absence (Y4)", async () => {
  const timing = { ...DEFAULT_MEMBER_TIMING, courtesyMs: 4000 };
  const { loop, server, idle, get, goAway, logged, timed } = await pair({ timing });
  await goAway();
  await loop.unblock();
  await get(idle, "k");
  await goAway();

  expect(await timed(() => logged("member.evicted"))).toBeCloseTo(4000, -2);
  expect(endsOfCourtesy(server)).toMatchObject([{ reason: "age" }]);
});

test("with courtesyMs 0 a silent member is evicted at its deadline (Y4)", async () => {
  const { loop, server, logged } = await pair({ timing: { ...DEFAULT_MEMBER_TIMING, courtesyMs: 0 } });
  loop.block();

  await logged("member.evicted");

  expect(server.host.events).not.toContain("member.away");
});

test.each([{ courtesyMs: -1 }, { recoveryMaxMs: 999 }])(
  "the timing %o is refused by its name",
  async (wrong) => {
    const world = await MemberWorld.format({ sizeBytes: 16 * MIB });

    await expect(world.open({ timing: { ...DEFAULT_MEMBER_TIMING, ...wrong } })).rejects.toThrow(
      Object.keys(wrong)[0],
    );
  },
);

test("the last voter that is here leaves without waiting for one that is away (Y5)", async () => {
  const { world, server, goAway, timed } = await pair();
  await world.finish(server.member.tune({ votes: 2, force: false }));
  await goAway();

  expect(await timed(() => world.close(server))).toBeLessThan(AT_ONCE_MS);
});

test("the next server does not wait for a member that was away (Y5)", async () => {
  const { world, server, get, goAway, timed } = await pair();
  const next = await world.open();
  await goAway();
  await world.close(server);

  const tookMs = await timed(async () => expect(await get(next, "k")).toBe("1"));

  expect(tookMs).toBeLessThan(DEFAULT_MEMBER_TIMING.recoveryMs / 2);
  expect(endsOfCourtesy(next)).toMatchObject([{ reason: "new-server" }]);
});

test("a voter that was away while its server left serves when it goes on", async () => {
  const { world, loop, server, idle, get, goAway } = await pair();
  await goAway();
  await world.close(server);

  await loop.unblock();

  expect([await get(idle, "k"), idle.member.report().isServing]).toEqual(["1", true]);
});

test.each(["the same", "the next"])(
  "a member that has returned has a lease again, which %s server waits for (Y6)",
  async (which) => {
    const { world, loop, server, idle, put, get, goAway, timed } = await pair(
      {},
      { listenAddress: undefined },
    );
    const other = await world.open();
    await goAway();
    await loop.unblock();
    await get(idle, "k");
    cutOff(world, idle);

    const tookMs = await timed(async () => {
      if (which === "the next") await world.close(server);
      await put(other, "k", "2");
    });

    expect(tookMs).toBeGreaterThan(DEFAULT_MEMBER_TIMING.recoveryMs);
  },
);
