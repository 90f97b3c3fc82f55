/*
 * A device that stands still for all members, or for one (Y12, Y13, K12 and K13, docs/internals/protocols/patience.md).
 */
import { deviceWith, MIB } from "@holdfast/environment/internal";
import type { Lock } from "@holdfast/lock-client";
import { describe, expect, test } from "vitest";
import { linesOf } from "../world/hosts.ts";
import { MemberWorld, type TestMember, type TestOptions, textOf } from "../world/member-world.ts";
import { RestingWorld } from "../world/resting-world.ts";

/** One host's way to the device, on which requests can hang. */
function pathTo({ device }: MemberWorld) {
  let stall: PromiseWithResolvers<void> | undefined;
  return {
    device: deviceWith(device, {
      read: (offset, into) => Promise.resolve(stall?.promise).then(() => device.read(offset, into)),
      write: (offset, bytes, how) =>
        Promise.resolve(stall?.promise).then(() => device.write(offset, bytes, how)),
    }),
    hang: (): void => void (stall = Promise.withResolvers()),
    restore: (): void => stall?.resolve(),
  };
}

/** So many hosts; the first one serves. */
async function cluster(count: number) {
  const world = await MemberWorld.format({ sizeBytes: 16 * MIB });
  const open = async (options: TestOptions = {}) => {
    const path = pathTo(world);
    return { ...(await world.open({ device: path.device, ...options })), path };
  };
  const hosts = [await open()];
  while (hosts.length < count) hosts.push(await open());
  const [server = await open(), member = server, other = server] = hosts;
  const lock = ({ member: holder }: TestMember) => world.finish(holder.namedLocks.lock("job"));
  return { world, open, hosts, server, member, other, lock };
}

function put({ member }: TestMember, key: string): Promise<void> {
  return member.dataset().then((dataset) => dataset.put(key, "value"));
}

/** Whether the first lock was still held when the second was granted. */
function overlaps(first: Lock, second: Promise<Lock>): Promise<boolean> {
  return second.then(() => first.isHeld);
}

describe("a device that stands still for all", () => {
  test.each([1, 3])(
    "for 24 s, it only delays calls and costs no named lock (%i hosts) (Y13, K12)",
    async (count) => {
      const { world, hosts, member, lock } = await cluster(count);
      const held = await lock(member);

      for (const { path } of hosts) path.hang();
      const written = Promise.all(hosts.map((host, index) => put(host, `key-${index}`)));
      await world.clock.advance(24_000);
      for (const { path } of hosts) path.restore();
      await world.finish(written);
      await world.clock.advance(6000);

      expect([held.isHeld, linesOf(hosts, "election.won").length]).toEqual([true, 1]);
      expect(hosts.flatMap(({ losses }) => losses)).toEqual([]);
    },
  );

  test("after 30 s the locks are lost, and work goes on when it answers (K12)", async () => {
    const { world, hosts, member, lock } = await cluster(2);
    const held = await lock(member);

    for (const { path } of hosts) path.hang();
    await world.clock.advance(30_000);
    const wasHeld = held.isHeld;
    await world.clock.advance(3000);
    for (const { path } of hosts) path.restore();

    expect(wasHeld).toBe(false);
    expect((await lock(member)).token).toBeGreaterThan(held.token);
  });

  test("a voter that does not answer may be serving, so no lease is confirmed (K12)", async () => {
    const { world, hosts, member, other, lock } = await cluster(3);
    const held = await lock(member);

    for (const { path } of hosts) path.hang();
    other.host.kill();
    await world.clock.advance(5000);

    expect(held.isHeld).toBe(false);
  });
});

describe("a device that hangs for one host", () => {
  test("the others get its key within seconds (Y12)", async () => {
    const { world, member, other } = await cluster(3);
    await world.finish(put(member, "order"));

    member.path.hang();
    const sinceMs = world.clock.now();
    const value = await world.finish(other.member.dataset().then((dataset) => dataset.get("order")));

    expect(textOf(value)).toBe("value");
    expect(world.clock.now() - sinceMs).toBeLessThan(6000);
    expect(member.losses).toMatchObject([{ code: "ERR_HOLDFAST_EVICTED" }]);
  });

  test("the status names its member, which stays while nothing waits for it (Y12)", async () => {
    const { world, server, member } = await cluster(2);
    const hung = async () => (await world.finish(server.member.status())).hungMembers;

    member.path.hang();
    await world.clock.advance(5000);
    const during = await hung();
    member.path.restore();
    await world.finish(put(member, "order"));
    await world.clock.advance(3000);

    expect([during, await hung(), member.losses]).toEqual([[member.member.rid], undefined, []]);
  });

  test("if that host serves, another one takes over in time to keep the named locks (Y13)", async () => {
    const { world, server, member, other, lock } = await cluster(3);
    const held = await lock(member);

    server.path.hang();
    const sinceMs = world.clock.now();
    await world.finish(put(other, "order"));

    expect(world.clock.now() - sinceMs).toBeLessThan(5000);
    await world.clock.advance(6000);
    expect(held.isHeld).toBe(true);
  });

  test("a new process on another host grants the lock of a lone server only after that has lost it (K13)", async () => {
    const { world, open, server, lock } = await cluster(1);
    const held = await lock(server);

    server.path.hang();
    const newcomer = await open({ network: unreachable(world, "memory:1") });

    expect(await world.finish(overlaps(held, newcomer.member.namedLocks.lock("job")))).toBe(false);
  });

  test("so does the member that it has admitted (K13)", async () => {
    const { world, open, server, lock } = await cluster(1);
    const held = await lock(server);

    server.path.hang();
    const network = unreachable(world, "memory:1");
    const [newcomer, next] = [await open({ network }), await open({ network })];
    newcomer.host.kill();

    expect(await world.finish(overlaps(held, next.member.namedLocks.lock("job")))).toBe(false);
  });

  test("a clone that looks like the server's host after a reboot does not share its lock (K13)", async () => {
    const world = await MemberWorld.format({ sizeBytes: 16 * MIB });
    const path = pathTo(world);
    const server = await world.open({ ...inBoot("first"), device: path.device });
    const held = await world.finish(server.member.namedLocks.lock("job"));

    path.hang();
    const clone = await world.open({ ...inBoot("second"), network: unreachable(world, "memory:1") });
    const overlap = overlaps(held, clone.member.namedLocks.lock("job"));
    await world.clock.advance(10_000);

    expect(held.isHeld).toBe(true);
    expect(await world.finish(overlap)).toBe(false);
  });

  test("a new process on the same host knocks, and waits only for the usual lease (K13)", async () => {
    const place = await RestingWorld.of(0);
    const { world } = place;
    const path = pathTo(world);
    const server = await place.open({ device: path.device });
    const held = await world.finish(server.member.namedLocks.lock("job"));

    path.hang();
    const newcomer = await place.open();
    const sinceMs = world.clock.now();

    expect(await world.finish(overlaps(held, newcomer.member.namedLocks.lock("job")))).toBe(false);
    expect(world.clock.now() - sinceMs).toBeLessThan(6000);
  });
});

/** A process on a host whose name and machine id are always the same. */
function inBoot(bootId: string): TestOptions {
  const own = { hostName: "db", bootId, namespace: 1n, pid: 1, startTime: 1n };
  return { machineId: "image", processes: { own, isGone: () => Promise.resolve(false) } };
}

/** The network of a host whose connections to that address are never made. */
function unreachable({ network }: MemberWorld, address: string): NonNullable<TestOptions["network"]> {
  return {
    dial: (to) => (to === address ? new Promise(() => {}) : network.dial(to)),
    listen: (at, accept) => network.listen(at, accept),
  };
}
