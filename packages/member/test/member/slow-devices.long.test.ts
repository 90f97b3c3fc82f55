/*
 * A slow device makes a slow cluster and a warning, not elections.
 */
import { MIB } from "@holdfast/environment/internal";
import { expect, test } from "vitest";
import { DEFAULT_MEMBER_TIMING } from "@holdfast/volume/internal";
import { linesOf, openVoters, partition, SlowDevice } from "../world/hosts.ts";
import { MemberWorld, type TestMember, textOf } from "../world/member-world.ts";

type Delays = Partial<Pick<SlowDevice, "readMs" | "writeMs" | "syncMs">>;

const DELAYS: readonly Delays[] = [
  { writeMs: 80 },
  { writeMs: 450 },
  { writeMs: 1500 },
  { syncMs: 700 },
  { readMs: 150, writeMs: 150 },
  { readMs: 450, writeMs: 450 },
];

/** Like `MemberWorld.finish`, with the patience that a slow device needs. */
async function finish<T>(world: MemberWorld, promise: Promise<T>): Promise<T> {
  const state = { isSettled: false };
  const settled = promise.finally(() => (state.isSettled = true));
  settled.catch(() => {});
  for (let waitedMs = 0; !state.isSettled && waitedMs < 240_000; waitedMs += 100)
    await world.clock.advance(100);
  return await world.finish(settled);
}

/** Each member writes, and reads what the one before it wrote. */
async function passOn(world: MemberWorld, members: readonly Pick<TestMember, "member">[]): Promise<void> {
  let before: string | undefined;
  for (const { member } of members) {
    const data = await finish(world, member.dataset());
    expect(textOf(await finish(world, data.get("k")))).toBe(before);
    before = `${member.rid}`;
    await finish(world, data.put("k", before));
    expect(textOf(await finish(world, data.get("k")))).toBe(before);
  }
}

test.each(DELAYS)("members that open a device with %o elect one server", async (delays) => {
  const world = await MemberWorld.format({ sizeBytes: 16 * MIB });
  const { device } = Object.assign(new SlowDevice(world), delays);

  const begun = [world.begin({ device }), world.begin({ device }), world.begin({ device })];
  const members = await finish(world, Promise.all(begun.map(({ opening }) => opening)));
  await passOn(
    world,
    members.map((member) => ({ member })),
  );

  expect(linesOf(begun, "server.opened")).toHaveLength(1);
  expect(linesOf(begun, "election.won")).toHaveLength(1);
  expect(begun.flatMap(({ losses }) => losses)).toEqual([]);
});

test.each(DELAYS)("a device that slows down to %o keeps its server and its members", async (delays) => {
  const world = await MemberWorld.format({ sizeBytes: 16 * MIB });
  const slow = new SlowDevice(world);
  const members = await openVoters(world, 3, { device: slow.device });

  Object.assign(slow, delays);
  await passOn(world, members);

  expect(linesOf(members, "election.won")).toHaveLength(1);
  expect(members.flatMap(({ losses }) => losses)).toEqual([]);
});

test.each(DELAYS)(
  "a server that dies on a device with %o has one successor, which evicts nobody else",
  async (delays) => {
    const world = await MemberWorld.format();
    const slow = new SlowDevice(world);
    const [server, ...others] = await openVoters(world, 4, { device: slow.device });
    Object.assign(slow, delays);
    await world.clock.advance(5000);

    server?.host.kill();
    await passOn(world, others);

    expect(linesOf(others, "election.won")).toHaveLength(1);
    expect(others.flatMap(({ losses }) => losses)).toEqual([]);
  },
);

test("a member that does not vote joins through a slow device", async () => {
  const world = await MemberWorld.format();
  const { device } = Object.assign(new SlowDevice(world), { writeMs: 1500 });
  await finish(world, world.begin({ device }).opening);

  const member = await finish(world, world.begin({ device, listenAddress: undefined }).opening);

  expect(member.report()).toMatchObject({ isConnected: true, isServing: false });
});

test("voters that are apart do not take the rare hints of a server with a slow path for its death", async () => {
  const world = await MemberWorld.format();
  const slow = new SlowDevice(world);
  const members = [await world.open({ device: slow.device }), ...(await openVoters(world, 2))];
  slow.writeMs = 900;
  await world.clock.advance(5000);

  partition(world, members, () => false);
  await world.clock.advance(20_000);

  expect(linesOf(members, "election.won")).toHaveLength(1);
});

test("a slow device is warned of, and fail-over is quick again when the device is", async () => {
  const world = await MemberWorld.format();
  const slow = new SlowDevice(world);
  const members = await openVoters(world, 3, { device: slow.device });
  slow.writeMs = 450;
  await world.clock.advance(10_000);
  expect(linesOf(members, "device.slow")).toMatchObject(members.map(() => ({ latencyMs: 450 })));

  slow.writeMs = 0;
  await world.clock.advance(5000);
  expect(linesOf(members, "device.quick")).toHaveLength(members.length);
  members[0]?.host.kill();
  await world.clock.advance(DEFAULT_MEMBER_TIMING.quorum.electionTimeoutMs + 100);

  expect(linesOf(members, "election.won")).toHaveLength(2);
});

test("the status tells of a slow device until it is quick again", async () => {
  const world = await MemberWorld.format();
  const slow = new SlowDevice(world);
  const { member } = await world.open({ device: slow.device });
  const after = async (writeMs: number): Promise<number | undefined> => {
    slow.writeMs = writeMs;
    await world.clock.advance(10_000);
    return (await world.finish(member.status())).slowDeviceMs;
  };

  expect([await after(0), await after(450), await after(0)]).toEqual([undefined, 450, undefined]);
});
