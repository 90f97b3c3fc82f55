/* A volume that began small, beside one that was made large. */
import { BLOCK_BYTES, type BlockDevice, deviceWith, MIB } from "@holdfast/environment/internal";
import { expect, test } from "vitest";
import { formatVolume, readCurrentCommit, readSuper, VOLUME_FORMAT_HASH } from "@holdfast/volume/internal";
import { MemberWorld } from "../world/member-world.ts";
import { SMALL } from "./upkeep-rig.ts";

const LARGE_BYTES = 100n << 30n;

/** A device that keeps only the blocks that were written. */
function sparseDevice(world: MemberWorld, sizeBytes: bigint): BlockDevice & { sizeBytes: bigint } {
  const blocks = new Map<bigint, Uint8Array>();
  const sparse = deviceWith(world.device, {
    async read(offsetBytes, into) {
      into.fill(0);
      for (let at = 0; at < into.length; at += BLOCK_BYTES)
        into.set(blocks.get(offsetBytes + BigInt(at)) ?? [], at);
    },
    async write(offsetBytes, bytes) {
      for (let at = 0; at < bytes.length; at += BLOCK_BYTES)
        blocks.set(offsetBytes + BigInt(at), Uint8Array.from(bytes.subarray(at, at + BLOCK_BYTES)));
    },
  });
  return { ...sparse, sizeBytes };
}

/** What a member that has run from the start gets on a volume of 100 GiB. */
async function effectiveSizes(firstBytes: bigint): Promise<Record<string, unknown>> {
  const world = await MemberWorld.format(SMALL);
  const device = sparseDevice(world, firstBytes);
  await formatVolume(device, { label: "", votes: 1, termsMax: 64 }, world.random);
  await world.open({ device });
  const { member } = await world.open({ device, longValues: true });
  const [data, files] = await world.finish(Promise.all([member.dataset(), member.objects("files")]));
  await world.finish(data.put("early", "1"));
  device.sizeBytes = LARGE_BYTES;
  if (firstBytes < LARGE_BYTES) await world.finish(member.grow(LARGE_BYTES / BigInt(BLOCK_BYTES)));

  const limitFor = (valuesMib: readonly number[]): Promise<unknown> =>
    world
      .finish(
        data.batch(valuesMib.map((mib, index) => ({ key: `${index}`, value: new Uint8Array(mib * MIB) }))),
      )
      .catch((error: { facts: { maxBytes: number } }) => error.facts.maxBytes);
  const limits = { valueBytes: await limitFor([17]), transactionBytes: await limitFor([16, 16]) };
  for (let count = 0; count < 12; count += 1)
    await world.finish(data.put(`${count}`, new Uint8Array(MIB / 4)));
  const before = await world.finish(member.status());
  await world.finish(files.put("large", new Uint8Array(8 * MIB)));
  const { reservedBlocks, journalBlocks, grantedBlocks } = await world.finish(member.status());
  const { superBlock } = await readSuper(device, VOLUME_FORMAT_HASH);
  const { state } = await world.finish(readCurrentCommit(superBlock, { device, clock: world.clock }));
  return {
    ...limits,
    reservedBlocks,
    journalBlocks,
    grantedBlocks: grantedBlocks - before.grantedBlocks,
    spareBlocks: state.spares.map(({ lengthBlocks }) => lengthBlocks),
  };
}

test("a volume that has grown from 16 MiB to 100 GiB has the limits, reserves, journals and spares of one that was made so", async () => {
  const grown = await effectiveSizes(BigInt(SMALL.sizeBytes));

  expect(grown).toEqual(await effectiveSizes(LARGE_BYTES));
  expect(grown).toMatchObject({ valueBytes: 16 * MIB, spareBlocks: Array.from({ length: 16 }, () => 1024) });
});
