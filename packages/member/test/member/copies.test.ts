/*
 * A volume that is copied while members have it open has its identity, its key and its server's address twice.
 */
import { DeviceError } from "@holdfast/environment";
import { DeviceImage, MemoryDevice } from "@holdfast/memory-ports";
import { importMutant } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { MemberWorld, type TestMember, textOf } from "../world/member-world.ts";

/** What `cp` makes of a device. */
function copyOf({ bytes }: MemoryDevice): MemoryDevice {
  const copy = new MemoryDevice(bytes.length);
  copy.bytes = new DeviceImage(bytes).copy();
  return copy;
}

async function put(world: MemberWorld, { member }: TestMember, key: string, value: string): Promise<void> {
  await world.finish(member.dataset().then((dataset) => dataset.put(key, value)));
}

async function get(world: MemberWorld, { member }: TestMember, key: string): Promise<string | undefined> {
  return textOf(await world.finish(member.dataset().then((dataset) => dataset.get(key))));
}

test("what is written to a copy stays there, and the original is none the worse", async () => {
  const world = await MemberWorld.format();
  const original = await world.open();
  await put(world, original, "k", "1");

  const copied = await world.open({ device: copyOf(world.device) });
  await put(world, copied, "k", "2");
  await put(world, original, "l", "3");

  expect([await get(world, original, "k"), await get(world, original, "l")]).toEqual(["1", "3"]);
  expect([await get(world, copied, "k"), await get(world, copied, "l")]).toEqual(["2", undefined]);
  expect([original.member.report().isServing, copied.member.report().isServing]).toEqual([true, true]);
  expect(copied.host.events.filter((event) => event === "volume.is-copy")).toHaveLength(1);
  await world.close(copied, original);
});

test("without that rule a member of the copy joins the original's server", async () => {
  const mutant = await importMutant<{ MemberWorld: typeof MemberWorld }>(
    new URL("../world/member-world.ts", import.meta.url),
    ["shared-device"],
  );
  const world = await mutant.MemberWorld.format();
  const original = await world.open();

  const copied = await world.open({ device: copyOf(world.device) });

  expect(copied.member.report()).toMatchObject({ isServing: false, isConnected: true });
  expect(original.host.events.filter((event) => event === "member.joined")).toHaveLength(2);
});

test("two copies stay apart while members of both join, are killed and are elected", async () => {
  const world = await MemberWorld.format();
  const device = copyOf(world.device);
  const sides = [
    { device: world.device, members: [await world.open()] },
    { device, members: [await world.open({ device })] },
  ];
  for (let round = 0; round < 3; round += 1) {
    for (const [side, { device: own, members }] of sides.entries()) {
      members.push(await world.open({ device: own }));
      const [oldest, newest] = [members[0], members[1]];
      if (oldest === undefined || newest === undefined) throw new Error("a side has two members");
      await put(world, newest, `${round}`, `${side}`);
      members.shift()?.host.kill();
      expect(await get(world, newest, `${round}`)).toBe(`${side}`);
    }
  }

  for (const [side, { members }] of sides.entries()) {
    const [last] = members;
    if (last === undefined) throw new Error("a side has one member left");
    for (const round of ["0", "1", "2"]) expect(await get(world, last, round)).toBe(`${side}`);
    expect(last.losses).toEqual([]);
  }
});

test("a member that meets a copy's server at the address of its own, which died, waits for the next one of its own", async () => {
  const world = await MemberWorld.format();
  const server = await world.open({ listenAddress: "memory:reused" });
  const guest = await world.open({ listenAddress: undefined });
  await put(world, guest, "k", "1");
  const copy = copyOf(world.device);
  server.host.kill();

  const stranger = await world.open({ device: copy, listenAddress: "memory:reused" });
  await put(world, stranger, "k", "2");
  await world.clock.advance(500);
  expect(guest.member.report().isConnected).toBe(false);
  await world.open();

  expect(await get(world, guest, "k")).toBe("1");
  expect(guest.losses).toEqual([]);
});

test("a member whose file was replaced under it acknowledges nothing more, and leaves with the reason", async () => {
  const world = await MemberWorld.format();
  const { device } = world;
  let isReplaced = false;
  const facts = { device: "memory:test", offsetBytes: 0n, lengthBytes: 0 };
  Object.assign(device, {
    checkName: async () => {
      if (isReplaced) throw new DeviceError("ERR_HOLDFAST_DEVICE_REPLACED", "replaced", facts);
    },
  });
  const member = await world.open();
  await put(world, member, "k", "1");

  isReplaced = true;

  await expect(put(world, member, "k", "2")).rejects.toMatchObject({ code: "ERR_HOLDFAST_DEVICE_REPLACED" });
  expect(member.losses).toMatchObject([{ code: "ERR_HOLDFAST_DEVICE_REPLACED" }]);
});

test("a member whose write is refused, since another host has deleted the file, leaves with that reason", async () => {
  const world = await MemberWorld.format();
  const member = await world.open();
  await put(world, member, "k", "1");
  const facts = { device: "memory:test", offsetBytes: 0n, lengthBytes: 0 };

  Object.assign(world.device, {
    write: () => Promise.reject(new DeviceError("ERR_HOLDFAST_DEVICE_REPLACED", "stale", facts)),
  });

  await expect(put(world, member, "k", "2")).rejects.toMatchObject({ code: "ERR_HOLDFAST_DEVICE_REPLACED" });
  expect(member.losses).toMatchObject([{ code: "ERR_HOLDFAST_DEVICE_REPLACED" }]);
});

test("a member whose server is gone, since their file was cut off, leaves with the reason instead of waiting", async () => {
  const world = await MemberWorld.format();
  const server = await world.open();
  const guest = await world.open({ listenAddress: undefined });
  const facts = { device: "memory:test", offsetBytes: 0n, lengthBytes: 0 };
  Object.assign(world.device, {
    checkName: () =>
      Promise.reject(new DeviceError("ERR_HOLDFAST_DEVICE_REPLACED", "was cut off while it was open", facts)),
  });

  await server.member.abandon();
  await world.clock.advance(5000);

  expect(guest.losses).toMatchObject([{ code: "ERR_HOLDFAST_DEVICE_REPLACED" }]);
});
