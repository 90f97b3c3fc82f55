/* What the tests of checking and growing share, and the stories that mutants play too. */
import { checkDevice, type CheckOptions, type CheckReport } from "@holdfast/check";
import { BLOCK_BYTES, deviceWith, MIB } from "@holdfast/environment/internal";
import {
  readCurrentCommit,
  readSuper,
  VOLUME_FORMAT_HASH,
  type VolumeCommit,
} from "@holdfast/volume/internal";
import type { Dataset } from "@holdfast/datasets/internal";
import { type MemberCalls, openReadOnly } from "../../src/internal.ts";
import { MemberWorld } from "../world/member-world.ts";

export const SMALL: { readonly sizeBytes: number } = { sizeBytes: 16 * MIB };

export function check(world: MemberWorld, options?: CheckOptions): Promise<CheckReport> {
  return world.finish(checkDevice(world, options));
}

export async function commitOf(world: MemberWorld): Promise<VolumeCommit> {
  const { superBlock } = await readSuper(world.device, VOLUME_FORMAT_HASH);
  return await world.finish(readCurrentCommit(superBlock, world));
}

export async function readerOf(world: MemberWorld): Promise<MemberCalls> {
  const { superBlock } = await readSuper(world.device, VOLUME_FORMAT_HASH);
  return await world.finish(openReadOnly(superBlock, world));
}

/** Gives the device so many MiB, and returns its blocks. */
export function enlarge({ device }: MemberWorld, mib: number): bigint {
  const bytes = new Uint8Array(new SharedArrayBuffer(mib * MIB));
  bytes.set(device.bytes);
  device.bytes = bytes;
  return BigInt(bytes.length / BLOCK_BYTES);
}

/** Writes k100, k101, …; each value names its mark and its key. */
export function write(dataset: Dataset, count: number, mark: string): Promise<void> {
  return dataset.batch(
    Array.from({ length: count }, (_, index) => ({
      key: `k${100 + index}`,
      value: `<${mark} k${100 + index}>`.padEnd(200),
    })),
  );
}

/** Grows a volume and fills it with objects. */
export async function fillAfterGrowth(): Promise<CheckReport> {
  const world = await MemberWorld.format(SMALL);
  const { member } = await world.open();
  await world.finish(member.grow(enlarge(world, 40)));
  await world.finish(member.objects("files").then((store) => store.put("large", new Uint8Array(18 * MIB))));
  return await check(world);
}

/** True if a member knows that a failed write to a gained block may still land. */
export async function doubtsGainedBlocks(): Promise<boolean> {
  const world = await MemberWorld.format(SMALL);
  await world.open();
  const { member } = await world.open();
  await world.finish(member.grow(enlarge(world, 48)));
  const files = await world.finish(member.objects("files"));
  world.device.onWrite = ({ block, bytes }) =>
    block >= 4096n && bytes.length > 65_536 && world.device.outagesCount === 0 ? "part" : undefined;
  await world.finish(Promise.allSettled([files.put("large", new Uint8Array(14 * MIB))]));
  await world.clock.advance(100);
  return member.mayStillWrite;
}

/** Checks while a member replaces all of its data before several reads of the check. */
export async function checkBesideWriter(): Promise<CheckReport> {
  const world = await MemberWorld.format(SMALL);
  const { member } = await world.open();
  const [main, files] = await world.finish(Promise.all([member.dataset(), member.objects("files")]));
  const replaceAll = async (): Promise<void> => {
    for (let round = 0; round < 6; round += 1) {
      await write(main, 20, `at ${world.clock.now()}`);
      await member.store.flush();
      await files.put("a", new Uint8Array(MIB).fill(world.device.writeCount));
    }
  };
  await world.finish(replaceAll());
  // The first read of a node waits for the writer, and so does the first of a journal, which comes before all data.
  const waits = new Map<boolean, Promise<void>>();
  const { dataBlock, dataCount } = (await commitOf(world)).layout;
  const device = deviceWith(world.device, {
    async read(offset, into) {
      const [block, isNode] = [offset / BigInt(BLOCK_BYTES), into.length === BLOCK_BYTES];
      if (block >= dataBlock && block < dataBlock + dataCount)
        await waits.set(isNode, waits.get(isNode) ?? replaceAll()).get(isNode);
      await world.device.read(offset, into);
    },
  });
  return await world.finish(checkDevice({ device, clock: world.clock }));
}
