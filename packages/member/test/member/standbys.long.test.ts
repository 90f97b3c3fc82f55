/*
 * Many members: a few vote, and the others stand by until they are needed.
 */
import { deviceWith, MIB, type Processes } from "@holdfast/environment/internal";
import { expect, test } from "vitest";
import { DEFAULT_MEMBER_TIMING } from "@holdfast/volume/internal";
import { unconfirmedEnds } from "../../src/fencing/unconfirmed-ends.ts";
import { EventLoop } from "../world/event-loop.ts";
import { linesOf, partition } from "../world/hosts.ts";
import { MemberWorld, type TestMember, textOf } from "../world/member-world.ts";

const { quorum, session, memberTimeoutMs } = DEFAULT_MEMBER_TIMING;

/** More members than have heartbeats at the usual pace, and than a server's hints can name. */
const MANY = 72;

interface Counted extends TestMember {
  readonly loop: EventLoop;
  readonly work: { requestsCount: number };
}

/** Member 0 serves. */
async function crowdOf(count: number, hostOf = (index: number): string => `host-${index}`) {
  const world = await MemberWorld.format({ sizeBytes: (count < MANY ? 128 : 1024) * MIB });
  const begin = async (index: number): Promise<Counted> => {
    const [loop, work] = [new EventLoop(), { requestsCount: 0 }];
    const counted = (request: Promise<void>): Promise<void> => {
      work.requestsCount += 1;
      return request;
    };
    const device = deviceWith(world.device, {
      read: (offset, into) => counted(world.device.read(offset, into)),
      write: (offset, bytes, how) => counted(world.device.write(offset, bytes, how)),
    });
    const hostName = hostOf(index);
    const own = { hostName, bootId: hostName, namespace: 1n, pid: index + 1, startTime: 1n };
    const processes: Processes = { own, isGone: () => Promise.resolve(false) };
    return { ...(await world.open({ device, loop, processes })), loop, work };
  };
  const members: Counted[] = [];
  while (members.length < count) members.push(await begin(members.length));
  await world.clock.advance(1000);
  const at = (index: number): Counted => {
    const member = members[index];
    if (member === undefined) throw new RangeError(`there is no member ${index}`);
    return member;
  };
  return { world, members, at };
}

/** The requests that each member sends to the device in a second. */
async function requestsOf(world: MemberWorld, members: readonly Counted[]): Promise<readonly number[]> {
  for (const { work } of members) work.requestsCount = 0;
  await world.clock.advance(1000);
  return members.map(({ work }) => work.requestsCount);
}

async function activeOf(world: MemberWorld, members: readonly Counted[]): Promise<readonly number[]> {
  return (await requestsOf(world, members)).flatMap((count, index) => (count > 0 ? [index] : []));
}

function serversOf(members: readonly Counted[]): readonly number[] {
  return members.flatMap(({ member, host, loop }, index) =>
    !host.isDead && !loop.isBlocked && member.report().isServing ? [index] : [],
  );
}

async function timeOf(world: MemberWorld, work: Promise<unknown>): Promise<number> {
  const sinceMs = world.clock.now();
  await world.finish(work);
  return world.clock.now() - sinceMs;
}

test("idle members do not load the device: twenty cost as much as five", async () => {
  const totals: number[] = [];
  for (const count of [5, 20]) {
    const { world, members } = await crowdOf(count);
    expect(await activeOf(world, members)).toEqual([0, 1, 2, 3, 4]);
    totals.push((await requestsOf(world, members)).reduce((sum, requests) => sum + requests));
  }

  expect(totals[1]).toBeLessThanOrEqual(1.1 * (totals[0] ?? 0));
});

test("a standby that has stopped renewing its lease does not read a value that was replaced while it was paused", async () => {
  const { world, at } = await crowdOf(7);
  const [writer, reader] = [await at(1).member.dataset(), await at(6).member.dataset()];
  await world.finish(writer.put("k", "old"));
  await world.finish(reader.get("k"));
  await world.clock.advance(6000);
  expect(textOf(await world.finish(reader.get("k")))).toBe("old");
  await world.clock.advance(6000);

  at(6).loop.block();
  await world.finish(writer.put("k", "new"));
  const read = reader.get("k");
  read.catch(() => {});
  await at(6).loop.unblock();

  await expect(world.finish(read)).rejects.toMatchObject({ code: "ERR_HOLDFAST_EVICTED" });
});

test("the loss of the server's host leaves active voters, though the first members all run there", async () => {
  const { world, members } = await crowdOf(9, (index) => (index < 7 ? "first" : "second"));

  expect(await activeOf(world, members)).toEqual([0, 1, 2, 7, 8]);
});

test("standbys take the places of voters that die or leave, and all vote when five remain", async () => {
  const { world, members, at } = await crowdOf(8);

  at(1).host.kill();
  await world.clock.advance(500);
  expect(await activeOf(world, members)).toEqual([0, 2, 3, 4, 5]);
  await world.close(at(2), at(3));
  await world.clock.advance(500);

  expect(await activeOf(world, members)).toEqual([0, 4, 5, 6, 7]);
});

test("more votes call up more voters", async () => {
  const { world, members, at } = await crowdOf(9);

  await world.finish(at(0).member.tune({ votes: 2 }));
  await world.clock.advance(500);

  expect(await activeOf(world, members)).toHaveLength(7);
});

test.each([1, 2])(
  "the death of the server and of all active voters leaves no volume without a server (%i votes)",
  async (votes) => {
    const { world, members, at } = await crowdOf(10);
    await world.finish(at(0).member.tune({ votes }));
    await world.clock.advance(500);
    const active = await activeOf(world, members);
    const sinceMs = world.clock.now();

    for (const index of active) members[index]?.host.kill();
    await world.until(() => serversOf(members).length === 1);

    expect(world.clock.now() - sinceMs).toBeLessThanOrEqual(2 * quorum.electionTimeoutMs);
    await world.clock.advance(5000);
    expect(members.flatMap(({ losses }) => losses)).toEqual([]);
    expect(linesOf(members, "election.won")).toHaveLength(2);
  },
);

test.each([
  ["all active voters, and more standbys stay with the server", 12, [1, 2, 3, 4], false],
  ["more standbys than there are active voters, but not the half", 14, [5, 6, 7, 8, 9, 10], false],
  ["most members, all of them standbys", 11, [5, 6, 7, 8, 9, 10], true],
  ["all others", 8, [1, 2, 3, 4, 5, 6, 7], true],
])("servers do not take turns when a partition cuts off %s", async (_, count, apart, isReplaced) => {
  const { world, members } = await crowdOf(count);

  partition(world, members, (from, to) => apart.includes(from) === apart.includes(to));
  await world.clock.advance(8000);

  expect(linesOf(members, "election.won")).toHaveLength(isReplaced ? 2 : 1);
  expect(serversOf(members).map((index) => apart.includes(index))).toEqual([isReplaced]);
});

test("fence --absent does not take a standby for absent, also right after its server and all active voters have stopped", async () => {
  const { world, members, at } = await crowdOf(8);
  const absent = async (): Promise<readonly string[]> => {
    const { processes } = await world.finish(unconfirmedEnds(world));
    return processes.flatMap(({ isVoting, hostName }) => (isVoting ? [] : [hostName])).sort();
  };
  at(7).host.kill();
  await world.clock.advance(500);

  expect(await absent()).toEqual(["host-7"]);
  for (const { loop } of members.slice(0, 5)) loop.block();
  const later = await absent();
  expect(later).toContain("host-7");
  expect(later.filter((name) => name === "host-5" || name === "host-6")).toEqual([]);
});

test("in a crowd with slow heartbeats, silence is found in time, and no living member is taken for absent or evicted", async () => {
  const { world, members, at } = await crowdOf(MANY);
  const [holder, rival] = [await at(MANY - 1).member.dataset(), await at(MANY - 2).member.dataset()];
  await world.finish(holder.put("k", "held"));
  const { processes } = await world.finish(unconfirmedEnds(world));
  expect(processes.filter(({ isVoting }) => isVoting)).toHaveLength(MANY);

  at(MANY - 1).loop.block();
  const usualMs = session.peerTimeoutMs + memberTimeoutMs;
  expect(await timeOf(world, rival.put("k", "taken"))).toBeLessThan(usualMs + 2 * session.heartbeatMs);
  at(0).loop.block();
  expect(await timeOf(world, rival.put("other", "under a new lock"))).toBeLessThan(1500);

  expect(members.flatMap(({ losses }) => losses)).toEqual([]);
  expect(linesOf(members, "election.won")).toHaveLength(2);
  expect((await world.finish(at(1).member.status())).members).toHaveLength(MANY - 2);
});
