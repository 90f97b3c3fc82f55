import { type Processes, UNKNOWN_PROCESS } from "@holdfast/environment/internal";
import { expect, test } from "vitest";
import { MemberWorld, type TestMember, type TestOptions } from "../world/member-world.ts";

const SMALL = { sizeBytes: 16 << 20 };

/** Three members; the first one serves. With `isOneHost` they see each other's processes end. */
async function cluster({ isOneHost = false } = {}, second: TestOptions = {}) {
  const world = await MemberWorld.format(SMALL);
  const members: TestMember[] = [];
  const open = async (options: TestOptions = {}): Promise<TestMember> => {
    const processes: Processes = {
      own: { ...UNKNOWN_PROCESS, bootId: "boot", pid: members.length + 1 },
      isGone: ({ pid }) => Promise.resolve(isOneHost && members[pid - 1]?.host.isDead === true),
    };
    const opened = await world.open({ processes, ...options });
    members.push(opened);
    return opened;
  };
  const lock = ({ member }: TestMember, name = "job") => world.finish(member.namedLocks.lock(name));
  const waitedMs = async (waiter: TestMember): Promise<number> => {
    const startMs = world.clock.now();
    await lock(waiter);
    return world.clock.now() - startMs;
  };
  return { world, open, lock, waitedMs, a: await open(), b: await open(second), c: await open() };
}

test("a lock survives a fail-over, and the next holder has a greater token (K2, K5)", async () => {
  const { world, lock, a, b, c } = await cluster();
  const held = await lock(b);
  const next = c.member.namedLocks.lock("job");

  a.host.kill();
  await world.clock.advance(6000);

  expect(held.signal.aborted).toBe(false);
  expect((await world.finish(c.member.namedLocks.locks())).locks).toMatchObject([
    { name: "job", holders: [{ member: "host-2", token: held.token }], waiters: [{ member: "host-3" }] },
  ]);
  await world.finish(held.release());
  expect((await world.finish(next)).token).toBeGreaterThan(held.token);
});

test("a hand-over costs no commit", async () => {
  const { world, lock, a, b, c } = await cluster();
  const commitsAfterTurns = async (): Promise<number> => {
    for (const member of [b, c]) await world.finish((await lock(member)).release());
    return (await world.finish(a.member.status())).commits;
  };

  const before = await commitsAfterTurns();

  expect(await commitsAfterTurns()).toBe(before);
});

test.each(["a", "b"] as const)(
  "the lock of a killed process of this host is free at once (%s) (K7)",
  async (victim) => {
    const all = await cluster({ isOneHost: true });
    await all.lock(all[victim]);

    all[victim].host.kill();

    expect(await all.waitedMs(all.c)).toBeLessThan(500);
  },
);

test("the lease of a holder that an operator has fenced is waited for, also by the second server after (K5, K7)", async () => {
  const { world, open, lock, waitedMs, a, b, c } = await cluster({}, { lockLeaseMs: 8000 });
  await lock(b);
  b.host.kill();
  await world.finish(a.member.fence(b.member.rid, { operator: "test", force: true }));
  await world.close(a, c);

  expect(await waitedMs(await open())).toBeGreaterThan(7500);
});

test("closing aborts the signals, fails the waiters, and leaves no lease to wait for", async () => {
  const { world, lock, waitedMs, a, c } = await cluster();
  const { signal } = await lock(a);
  const waiting = a.member.namedLocks.lock("job").catch((error: unknown) => error);

  await world.close(a);

  expect(signal.reason).toMatchObject({
    code: "ERR_HOLDFAST_LOCK_LOST",
    cause: { code: "ERR_HOLDFAST_CLOSED" },
  });
  expect(await waiting).toMatchObject({ code: "ERR_HOLDFAST_CLOSED" });
  expect(await waitedMs(c)).toBeLessThan(1000);
});

test("an evicted member loses its locks, and is told why", async () => {
  const { world, lock, a, b } = await cluster();
  const { signal } = await lock(b);

  await world.finish(a.member.fence(b.member.rid, { operator: "test", force: true }));

  expect(signal.reason).toMatchObject({ cause: { code: "ERR_HOLDFAST_EVICTED" } });
});
