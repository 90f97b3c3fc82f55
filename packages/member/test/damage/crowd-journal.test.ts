/* The look for damaged journals that precedes each opening, on a volume with many members. */
import { deviceWith, MIB } from "@holdfast/environment/internal";
import { DEFAULT_MEMBER_TIMING } from "@holdfast/volume/internal";
import { expect, test } from "vitest";
import { readSuper, VOLUME_FORMAT_HASH } from "@holdfast/volume/internal";
import { damageOfEvicted } from "../../src/internal.ts";
import { cryptography, MemberWorld } from "../world/member-world.ts";

async function joinMany(world: MemberWorld, count: number): Promise<void> {
  // Members of a network device have short journals.
  const options = { device: { ...deviceWith(world.device, {}), isLocal: false }, listenAddress: undefined };
  const openings = Array.from({ length: count }, () => world.begin(options).opening);
  await world.finish(Promise.all(openings));
}

/** Looks for damage and joins, as the app does. Counts the requests of this opening, or stops at the damage. */
async function open(world: MemberWorld): Promise<{ readonly code?: string; readonly readCount: number }> {
  const { clock, random, network: transport } = world;
  let readCount = 0;
  const device = deviceWith(world.device, {
    read: (offset, into) => {
      readCount += 1;
      return world.device.read(offset, into);
    },
  });
  const { superBlock } = await readSuper(device, VOLUME_FORMAT_HASH);
  const callPorts = { transport, random, cryptography, timing: DEFAULT_MEMBER_TIMING };
  const damage = await world.finish(
    damageOfEvicted(superBlock, { device, clock }, () => Promise.resolve(callPorts)),
  );
  if (damage !== undefined) return { code: damage.code, readCount };
  await world.open({ device, listenAddress: undefined });
  return { readCount };
}

test("an opening reads no more of the device when the volume has more members", async () => {
  const world = await MemberWorld.format({ sizeBytes: 256 * MIB });
  await world.open();
  await joinMany(world, 40);
  const early = await open(world);
  await joinMany(world, 80);

  const late = await open(world);

  // The first records may lie in a few more leaves, under one more level.
  expect(late.readCount).toBeLessThanOrEqual(early.readCount + 5);
});

test.each(["has ended", "has not reached it yet"])(
  "a damaged journal stops an opening among many members, if the server %s",
  async (when) => {
    const world = await MemberWorld.format({ sizeBytes: 256 * MIB });
    let stalledAt = -1n;
    const device = deviceWith(world.device, {
      read: (offset, into) =>
        offset <= stalledAt && stalledAt < offset + BigInt(into.length)
          ? new Promise(() => {})
          : world.device.read(offset, into),
    });
    const server = await world.open({ device, timing: { ...DEFAULT_MEMBER_TIMING, courtesyMs: 0 } });
    await joinMany(world, 40);
    const writer = await world.open({ listenAddress: undefined });
    const items = await world.finish(writer.member.dataset());
    for (const value of ["<first>", "<second>"]) await world.finish(items.put("key", value));
    const bytes = Buffer.from(world.device.bytes.buffer);
    const at = bytes.indexOf("<first>");
    bytes[at] = 0;
    if (when !== "has ended") stalledAt = BigInt(at);
    writer.host.kill();
    await world.clock.advance(3000);

    const { code } = await open(world);

    expect(server.member.report().isServing).toBe(when !== "has ended");
    expect(code).toBe("ERR_HOLDFAST_JOURNAL_DAMAGED");
  },
);
