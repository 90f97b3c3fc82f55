/*
 * Voters that share the device but not the network: one server stays, unless more voters would reach another one.
 */
import { MIB, type Processes } from "@holdfast/environment/internal";
import { describe, expect, test } from "vitest";
import { DEFAULT_MEMBER_TIMING } from "@holdfast/volume/internal";
import { addressOf, linesOf, openVoters, partition } from "../world/hosts.ts";
import { MemberWorld, type TestMember, textOf } from "../world/member-world.ts";

const { electionTimeoutMs, heartbeatMs } = DEFAULT_MEMBER_TIMING.quorum;

type Links = (from: number, to: number) => boolean;

/** Only members of one group reach each other. */
const groups =
  (...all: readonly (readonly number[])[]): Links =>
  (from, to) =>
    all.some((group) => group.includes(from) && group.includes(to));

const serversOf = (members: readonly TestMember[]): readonly number[] =>
  members.flatMap(({ member, host }, index) => (!host.isDead && member.report().isServing ? [index] : []));

/** Member 0 serves at first. `servers` are those that may serve in the end. */
const SHAPES: readonly (readonly [name: string, count: number, links: Links, servers: readonly number[]])[] =
  [
    ["two voters that are apart", 2, groups(), [0]],
    ["three voters that are all apart", 3, groups(), [0]],
    ["five voters that are all apart", 5, groups(), [0]],
    ["two against two", 4, groups([0, 1], [2, 3]), [0]],
    ["two against two against one", 5, groups([0, 1], [2, 3]), [0]],
    ["hosts that only the server can dial", 3, (from) => from === 0, [0]],
    ["a server that is cut off from two", 3, groups([1, 2]), [1, 2]],
    ["a server that can dial and cannot be dialled", 3, (_, to) => to !== 0, [1, 2]],
    ["one host that alone can be dialled", 3, (_, to) => to === 2, [2]],
    ["a server with one follower against three", 5, groups([0, 1], [2, 3, 4]), [2, 3, 4]],
    ["a pair among hosts that are apart", 5, groups([3, 4]), [3, 4]],
    ["a ring in which each can dial the next", 3, (from, to) => to === (from + 1) % 3, [0]],
  ];

test.each(SHAPES)("with %s, one server stays", async (_, count, links, servers) => {
  const world = await MemberWorld.format({ sizeBytes: 16 * MIB });
  const members = await openVoters(world, count);

  partition(world, members, links);
  await world.clock.advance(20_000);

  expect(linesOf(members, "election.won")).toHaveLength(servers.includes(0) ? 1 : 2);
  expect(serversOf(members)).toHaveLength(1);
  expect(servers).toContain(serversOf(members)[0]);
});

test("a server that is cut off from a majority is replaced as quickly as one that died", async () => {
  const world = await MemberWorld.format();
  const members = await openVoters(world, 3);
  await world.clock.advance(1000);
  const cutMs = world.clock.now();

  partition(world, members, groups([1, 2]));
  await world.until(() => linesOf(members, "election.won").length === 2);

  expect(world.clock.now() - cutMs).toBeLessThanOrEqual(electionTimeoutMs + heartbeatMs);
});

test("voters that are apart say why they wait, and go on when the network is back", async () => {
  const world = await MemberWorld.format();
  const members = await openVoters(world, 3);
  partition(world, members, groups());
  await world.clock.advance(10_000);

  const stays = { server: members[0]?.member.rid, address: addressOf(0), reaching: 1, following: 1 };
  expect(linesOf(members, "election.server-stays")).toMatchObject([stays, stays]);
  partition(world, members, () => true);
  await world.until(() => members.every(({ member }) => member.report().isConnected));
  expect(linesOf(members, "election.won")).toHaveLength(1);
});

test("when the server of voters that are apart dies, one of them follows and stays", async () => {
  const world = await MemberWorld.format();
  const members = await openVoters(world, 4);
  partition(world, members, groups());
  await world.clock.advance(10_000);

  members[0]?.host.kill();
  await world.clock.advance(20_000);

  expect(serversOf(members)).toHaveLength(1);
  expect(linesOf(members, "election.won")).toHaveLength(2);
});

test("a server whose listener is gone gives way, though the other voters are apart", async () => {
  const world = await MemberWorld.format();
  const members = await openVoters(world, 3);
  partition(world, members, groups());
  Object.assign(members[0]?.host.transport ?? {}, { dial: () => world.network.dial("memory:nowhere") });

  await world.clock.advance(30_000);

  expect([[1], [2]]).toContainEqual(serversOf(members));
  expect(linesOf(members, "election.won")).toHaveLength(2);
});

test("an address that leads to another voter on each host counts for nothing", async () => {
  const world = await MemberWorld.format();
  const members = await openVoters(world, 3);
  partition(world, members, groups());
  for (const index of [1, 2])
    Object.assign(members[index]?.host.transport ?? {}, { dial: () => world.network.dial(addressOf(index)) });

  await world.clock.advance(10_000);

  expect(linesOf(members, "election.won")).toHaveLength(1);
});

describe("a voter that listens on its own host only", () => {
  /** Begins a member on a host. A `loopback` address can be dialled from that host alone. */
  function beginOn(
    world: MemberWorld,
    hostName: string,
    kind: "loopback" | "routed",
    openTimeoutMs = Infinity,
  ) {
    const own = { hostName, bootId: hostName, namespace: 1n, pid: 1, startTime: 1n };
    const processes: Processes = { own, isGone: () => Promise.resolve(false) };
    const { network } = world;
    const transport = {
      dial: (address: string) =>
        network.dial(
          address.startsWith("loopback:") && !address.includes(`:${hostName}:`) ? "nobody" : address,
        ),
      listen: async (...request: Parameters<typeof network.listen>) => ({
        ...(await network.listen(...request)),
        isHostOnly: kind === "loopback",
      }),
    };
    const listenAddress = `${kind}:${hostName}:${world.random.u32()}`;
    return world.begin({ processes, network: transport, listenAddress, openTimeoutMs });
  }

  async function openOn(
    world: MemberWorld,
    hostName: string,
    kind: "loopback" | "routed",
  ): Promise<TestMember> {
    const { opening, ...rest } = beginOn(world, hostName, kind);
    return { member: await world.finish(opening), ...rest };
  }

  describe("as a new server (Y9)", () => {
    const { recoveryMs } = DEFAULT_MEMBER_TIMING;

    /** The server leaves, and something hinders one voter of its host. Returns when the successor grants locks. */
    async function failOver(hinder: (late: TestMember, world: MemberWorld) => void) {
      const world = await MemberWorld.format();
      const server = await openOn(world, "a", "loopback");
      const next = await openOn(world, "a", "loopback");
      const late = await openOn(world, "a", "loopback");
      const data = await next.member.dataset();
      // Its hints go on, but it does not campaign.
      const write = late.host.device.write.bind(late.host.device);
      Object.assign(late.host.device, {
        write: (...request: Parameters<typeof write>) =>
          request[2].isDurable ? new Promise(() => {}) : write(...request),
      });
      await world.close(server);
      hinder(late, world);
      await world.until(() => next.member.report().isServing);
      const sinceMs = world.clock.now();
      await world.finish(data.put("k", "under a new lock"));
      return { late, tookMs: world.clock.now() - sinceMs, evictions: linesOf([next], "member.evicted") };
    }

    const holdUp =
      (forMs: number) =>
      ({ host }: TestMember, { clock, network }: MemberWorld) => {
        const untilMs = clock.now() + forMs;
        const dial = (address: string) => network.dial(clock.now() < untilMs ? "nobody" : address);
        Object.assign(host.transport, { dial });
      };

    test("does not evict a member of its host that a busy processor holds up", async () => {
      const { late, evictions } = await failOver(holdUp(4 * recoveryMs));

      expect([evictions, late.losses]).toEqual([[], []]);
    });

    test("does not wait for ever for a running member that never connects", async () => {
      const { evictions, tookMs } = await failOver(holdUp(Infinity));

      expect(evictions).toHaveLength(1);
      expect(tookMs).toBeLessThan(11 * recoveryMs);
    });

    test("waits no longer than usual for a member whose hints have stopped", async () => {
      const { evictions, tookMs } = await failOver(({ host }) => host.kill());

      expect(evictions).toHaveLength(1);
      expect(tookMs).toBeLessThan(1.1 * recoveryMs);
    });
  });

  test("leaves the role to a voter that the other hosts can reach", async () => {
    const world = await MemberWorld.format();
    const server = await openOn(world, "a", "routed");
    const confined = [await openOn(world, "b", "loopback"), await openOn(world, "b", "loopback")];
    const routed = await openOn(world, "c", "routed");
    await world.clock.advance(heartbeatMs);

    await world.close(server);
    await world.until(() => routed.member.report().isServing);

    expect(linesOf(confined, "election.started")).toEqual([]);
  });

  test("does not campaign while a member lives on another host, says so, and campaigns when that one is gone", async () => {
    const world = await MemberWorld.format();
    const server = await openOn(world, "a", "routed");
    const members = [await openOn(world, "b", "loopback"), await openOn(world, "c", "loopback")];

    server.host.kill();
    await world.clock.advance(10_000);

    expect(linesOf(members, "election.started")).toEqual([]);
    expect(linesOf(members, "election.host-only")).toHaveLength(2);
    members[1]?.host.kill();
    await world.until(() => serversOf(members).length === 1);
  });

  test("does not take the volume from other hosts that are silent for seconds, and waits for dead ones only once", async () => {
    const world = await MemberWorld.format();
    const hosts = [await openOn(world, "a", "routed"), await openOn(world, "b", "routed")];
    for (const { host } of hosts) host.kill();

    const { opening, ...command } = beginOn(world, "c", "loopback");
    await world.clock.advance(8 * electionTimeoutMs);

    expect(linesOf([command], "election.started")).toEqual([]);
    await world.close({ member: await world.finish(opening), ...command });
    const next = beginOn(world, "c", "loopback");
    await world.clock.advance(2 * electionTimeoutMs);
    expect(linesOf([next], "election.won")).toHaveLength(1);
  });

  test("names the remedy when its opening gives up", async () => {
    const world = await MemberWorld.format();
    await openOn(world, "a", "loopback");

    const { opening } = beginOn(world, "b", "loopback", 5000);

    await expect(world.finish(opening)).rejects.toThrow("--listen auto");
  });

  test("follows a server of its own host, whoever waits in vain on another one", async () => {
    const world = await MemberWorld.format();
    const server = await openOn(world, "a", "loopback");
    const next = await openOn(world, "a", "loopback");
    await world.finish((await server.member.dataset()).put("k", "1"));
    const waiting = [
      beginOn(world, "b", "loopback"),
      beginOn(world, "b", "loopback"),
      beginOn(world, "b", "loopback"),
    ];
    await world.clock.advance(10_000);

    server.host.kill();

    expect(textOf(await world.finish((await next.member.dataset()).get("k")))).toBe("1");
    expect(linesOf(waiting, "election.started")).toEqual([]);
  });

  test("serves a volume that several hosts open at once with such addresses, and stays", async () => {
    const world = await MemberWorld.format({ sizeBytes: 16 * MIB });

    const members = ["a", "b", "c"].map((hostName) => beginOn(world, hostName, "loopback"));
    await world.clock.advance(20_000);

    expect(linesOf(members, "server.opened")).toHaveLength(1);
    expect(linesOf(members, "election.host-only")).toHaveLength(2);
  });
});
