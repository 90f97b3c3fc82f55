import { deviceWith, MIB, type WriteOptions } from "@holdfast/environment/internal";
import { DeviceImage } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { HINTS_BLOCK, HINTS_COUNT, SUPER_BLOCK } from "@holdfast/volume/internal";
import { MemberWorld, textOf } from "../world/member-world.ts";
import { check, commitOf, enlarge, readerOf, SMALL } from "./upkeep-rig.ts";

test("running members get the limits of the larger volume, and keep them under the next server", async () => {
  const world = await MemberWorld.format(SMALL);
  const [server, other] = [await world.open(), await world.open()];
  const main = await world.finish(other.member.dataset());
  const large = ["a", "b"].map((key) => ({ key, value: new Uint8Array(MIB) }));
  await expect(world.finish(main.batch(large))).rejects.toMatchObject({
    code: "ERR_HOLDFAST_VALUE_TOO_LONG",
  });

  await world.finish(server.member.grow(enlarge(world, 256)));

  await world.finish(main.batch(large));
  await world.finish(main.put("expiring", new Uint8Array(MIB / 2), { expiresMs: 1000 }));
  server.host.kill();
  const late = await world.finish((await world.open()).member.dataset());
  await world.finish(late.put("c", new Uint8Array(MIB)));
  expect(await world.finish(late.get("b"))).toHaveLength(MIB);
  expect((await world.finish(other.member.statfs())).totalBlocks).toBeGreaterThan(65_000n);
  expect((await check(world)).findings).toEqual([]);
});

test("a volume that has no room for another member grows all the same", async () => {
  const world = await MemberWorld.format(SMALL);
  const crowd = async (): Promise<void> => {
    for (;;) await world.open();
  };
  await expect(crowd()).rejects.toThrow("holdfast grow");

  const { member } = await world.open({ growsToBlocks: enlarge(world, 32) });

  await world.finish(member.dataset().then((main) => main.put("a", "1")));
  expect((await check(world)).findings).toEqual([]);
});

test.each(["server", "other"])(
  "a growth is refused while the %s member sees the former size (A2)",
  async (name) => {
    const world = await MemberWorld.format(SMALL);
    const stale = { ...deviceWith(world.device, {}) };
    const open = (own: string): ReturnType<MemberWorld["open"]> =>
      world.open({ name: own, device: own === name ? stale : world.device });
    const [, { member }] = [await open("server"), await open("other")];
    const blockCount = enlarge(world, 32);

    await expect(world.finish(member.grow(blockCount))).rejects.toThrow(
      `member ${name} does not see the new size`,
    );

    expect((await commitOf(world)).state.addedBlocks).toBe(0n);
    stale.sizeBytes = world.device.sizeBytes;
    await world.finish(member.grow(blockCount));
    expect((await commitOf(world)).layout.blockCount).toBe(blockCount);
  },
);

test("a volume that has grown twice never shrinks, outlives its first super block, and is refused when cut off", async () => {
  const world = await MemberWorld.format(SMALL);
  const first = await world.open();
  for (const mib of [32, 48]) await world.finish(first.member.grow(enlarge(world, mib)));
  await world.finish(first.member.grow(8192n));
  await world.close(first);

  world.device.damage(SUPER_BLOCK);
  expect((await commitOf(world)).layout.blockCount).toBe(12_288n);
  expect((await check(world)).findings).toMatchObject([{ part: "super", block: 16 }]);

  world.device.damage(SUPER_BLOCK);
  world.device.bytes = world.device.bytes.subarray(0, 40 * MIB);
  await expect(world.open()).rejects.toMatchObject({ code: "ERR_HOLDFAST_VOLUME_TRUNCATED" });
  await expect(readerOf(world)).rejects.toMatchObject({ code: "ERR_HOLDFAST_VOLUME_TRUNCATED" });
  expect((await check(world)).findings).toMatchObject([{ severity: "damage", part: "device" }]);
});

test("a check on a host that has not rescanned a grown disk tells to rescan, not to restore", async () => {
  const world = await MemberWorld.format(SMALL);
  const first = await world.open();
  await world.finish(first.member.grow(enlarge(world, 48)));
  await world.close(first);

  Object.assign(world.device, { isAttached: true, bytes: world.device.bytes.subarray(0, 40 * MIB) });

  expect((await check(world)).findings).toMatchObject([
    { remedy: expect.stringMatching(/^rescan the disk/) },
  ]);
});

test.each([
  ["lost", 0],
  ["torn", 512],
  ["whole", Infinity],
])(
  "a crash at each write of a growth leaves one of the two sizes; the write is %s",
  async (_fate, landedBytes) => {
    const origin = await MemberWorld.format(SMALL);
    const blockCount = enlarge(origin, 32);
    const image = new DeviceImage(origin.device.bytes);
    const sizes = new Set<bigint>();
    for (let fatal = 1; ; fatal += 1) {
      const world = MemberWorld.of(image);
      const { member, host } = await world.open();
      await world.finish(member.dataset().then((main) => main.put("a", "1")));
      let [writeCount, isDone] = [0, false];
      const writeOn = host.device.write.bind(host.device);
      Object.assign(host.device, {
        write(offset: bigint, bytes: Uint8Array, options: WriteOptions) {
          if (offset / 4096n >= HINTS_BLOCK + BigInt(HINTS_COUNT)) writeCount += 1;
          if (writeCount === fatal && !host.isDead) {
            world.device.bytes.set(bytes.subarray(0, landedBytes), Number(offset));
            host.kill();
          }
          return writeOn(offset, bytes, options);
        },
      });
      void member.grow(blockCount).then(() => (isDone = true));
      await world.until(() => isDone || host.isDead);
      if (isDone) break;

      sizes.add((await commitOf(world)).layout.blockCount);
      expect((await check(world)).isSound).toBe(true);
      const next = await world.open({ growsToBlocks: blockCount });
      expect(textOf(await world.finish(next.member.dataset().then((main) => main.get("a"))))).toBe("1");
      expect((await commitOf(world)).layout.blockCount).toBe(blockCount);
      expect((await check(world)).findings.filter(({ part }) => part !== "terms")).toEqual([]);
    }
    expect([...sizes]).toEqual([4096n, blockCount]);
  },
);
