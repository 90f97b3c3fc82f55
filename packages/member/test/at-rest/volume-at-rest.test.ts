import { blockOffset } from "@holdfast/environment";
import { VOLUME_FORMAT_HASH, readSuper } from "@holdfast/volume";
import { sealSuper } from "@holdfast/volume/internal";
import { expect, test } from "vitest";
import { VolumeAtRest } from "../../src/at-rest/volume-at-rest.ts";
import { MemberWorld, textOf } from "../world/member-world.ts";

test("a volume at rest can be read once more after one read of its device has failed", async () => {
  const world = await MemberWorld.format();
  const only = await world.open();
  const written = await only.member.dataset();
  await world.finish(written.put("k", "kept"));
  await world.close(only);
  const { device, clock } = world;
  const { superBlock } = await readSuper(device, VOLUME_FORMAT_HASH);
  const rest = await world.finish(VolumeAtRest.find(superBlock, { device, clock }));
  if (rest === undefined) throw new Error("nobody has it open");
  let failuresCount = 0;
  device.onRead = () => {
    failuresCount += 1;
    if (failuresCount === 1) throw new Error("the link was down for a moment");
  };

  await expect(world.finish(rest.dataset())).rejects.toMatchObject({ code: "ERR_HOLDFAST_DEVICE_READ" });

  const data = await world.finish(rest.dataset());
  expect(textOf(await world.finish(data.get("k")))).toBe("kept");
});

test("a reader that was suspended gives no value of a volume that was replaced meanwhile", async () => {
  const world = await MemberWorld.format();
  const only = await world.open();
  await world.finish((await only.member.dataset()).put("k", "former"));
  await world.close(only);
  const { device } = world;
  let elapsedMs = 0;
  const clock = { ...only.host.clock, now: () => 0, elapsed: () => elapsedMs };
  const { superBlock } = await readSuper(device, VOLUME_FORMAT_HASH);
  const data = await (await VolumeAtRest.find(superBlock, { device, clock }))?.dataset();
  expect(textOf(await data?.get("k"))).toBe("former");

  for (const { address, block } of sealSuper({ ...superBlock, fsid: superBlock.fsid ^ 1n }))
    await device.write(blockOffset(address), block, { isDurable: true });
  elapsedMs += 3_600_000;

  await expect(data?.get("k")).rejects.toMatchObject({ code: "ERR_HOLDFAST_NO_REST" });
});
