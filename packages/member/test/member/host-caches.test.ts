/*
 * Hosts reach one disk, each through a cache of its own (B10).
 */
import { BLOCK_BYTES, type BlockDevice, deviceWith } from "@holdfast/environment/internal";
import { DeviceImage, MemoryDevice } from "@holdfast/memory-ports";
import { importMutants } from "@holdfast/mutants";
import { HINTS_BLOCK } from "@holdfast/volume/internal";
import { expect, test } from "vitest";
import { MemberWorld, type TestOptions, textOf } from "../world/member-world.ts";

const without = await importMutants<{ MemberWorld: typeof MemberWorld }>(
  new URL("../world/member-world.ts", import.meta.url),
  ["copy-needs-proof", "no-campaign-in-doubt", "hints-before-greeting"],
);

/** Writes go through at once. A block that was read or written before comes from the cache. */
function cached(disk: MemoryDevice): BlockDevice {
  const blocks = new Map<bigint, Uint8Array>();
  const blockAt = (offset: bigint, at: number): bigint => (offset + BigInt(at)) / BigInt(BLOCK_BYTES);
  const device = deviceWith(disk, {
    read: async (offset, into) => {
      for (let at = 0; at < into.length; at += BLOCK_BYTES) {
        const block = blockAt(offset, at);
        const bytes = blocks.get(block) ?? disk.block(block).slice();
        blocks.set(block, bytes);
        into.set(bytes, at);
      }
    },
    write: async (offset, bytes, options) => {
      for (let at = 0; at < bytes.length; at += BLOCK_BYTES)
        blocks.set(blockAt(offset, at), bytes.slice(at, at + BLOCK_BYTES));
      await disk.write(offset, bytes, options);
    },
  });
  return { ...device, isLocal: false };
}

/** What becomes of a second host while the first one serves. */
async function openSecond(world: MemberWorld, options: TestOptions = {}): Promise<unknown> {
  await world.open({ device: cached(world.device) });
  const { opening } = world.begin({ device: cached(world.device), ...options });
  return await world.finish(opening).then(
    (member) => (member.report().isServing ? "serves too" : "joined"),
    (error: { readonly code: string }) => error.code,
  );
}

test.each([
  ["a voter", {}],
  ["a process that does not vote", { listenAddress: undefined }],
])("%s behind a cache of its own is refused while the server lives (B10)", async (_, options) => {
  expect(await openSecond(await MemberWorld.format(), options)).toBe("ERR_HOLDFAST_DEVICE_NOT_SHARED");
});

test.each([
  ["copy-needs-proof", {}, "serves too"],
  ["no-campaign-in-doubt", {}, "serves too"],
  ["hints-before-greeting", { listenAddress: undefined }, "joined"],
])("without the rule %s it gets in", async (rule, options, outcome) => {
  expect(await openSecond(await without(rule).MemberWorld.format(), options)).toBe(outcome);
});

test("a refused host leaves the volume as it was, and is told both remedies", async () => {
  const world = await MemberWorld.format();
  const first = await world.open({ device: cached(world.device) });
  const items = await first.member.dataset();
  const { term } = first.member.report();

  const refused = world.finish(world.begin({ device: cached(world.device) }).opening);

  await expect(refused).rejects.toThrow(/turn that cache off.*holdfast run memory:test --copy/);
  await world.finish(items.put("k", "1"));
  await world.close(first);
  const after = await world.open();
  expect(after.member.report().term).toBe(term + 1n);
  expect(textOf(await world.finish((await after.member.dataset()).get("k")))).toBe("1");
});

test("a copy on a network device is a volume of its own once the operator has said so", async () => {
  const world = await MemberWorld.format();
  const original = await world.open();
  const copy = new MemoryDevice(0);
  copy.bytes = new DeviceImage(world.device.bytes).copy();
  const device = { ...deviceWith(copy, {}), isLocal: false };
  await expect(world.open({ device })).rejects.toMatchObject({ code: "ERR_HOLDFAST_DEVICE_NOT_SHARED" });

  await world.close(await world.open({ device, isCopyOf: () => true }));
  const later = await world.open({ device });

  expect([original.member.report().isServing, later.member.report().isServing]).toEqual([true, true]);
});

test("a member whose beacons are overwritten again and again on a shared device joins in the end", async () => {
  const world = await MemberWorld.format();
  const server = await world.open();
  const untilMs = world.clock.now() + 4000;
  const losing = deviceWith(world.device, {
    read: async (offset, into) => {
      await world.device.read(offset, into);
      const place = offset / BigInt(BLOCK_BYTES) - HINTS_BLOCK;
      const isBeacon = into.length === BLOCK_BYTES && place >= 0n && place < 64n;
      if (isBeacon && world.clock.now() < untilMs) into.fill(0);
    },
  });

  const { member, host } = await world.open({ device: { ...losing, isLocal: false } });

  expect(host.events).toContain("session.refused");
  expect(member.report()).toMatchObject({ isServing: false, term: server.member.report().term });
});
