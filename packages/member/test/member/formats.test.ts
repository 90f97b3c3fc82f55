/*
 * Volumes of earlier releases: each fixture was written by its release (fixtures/make-volume.mjs), and has items that were
 * overwritten and deleted over several levels, a second dataset, blocks in quarantine, and the journal of a killed member.
 */
import type { WriteOptions } from "@holdfast/environment";
import { formatHash } from "@holdfast/wire-format";
import { readFileSync } from "node:fs";
import { brotliDecompressSync } from "node:zlib";
import { writeSeqOf } from "@holdfast/lock-protocol";
import { DeviceImage } from "@holdfast/memory-ports";
import {
  EMPTY_STATE,
  FirstVolumeState,
  FORMAT_VERSION,
  HINTS_BLOCK,
  HINTS_COUNT,
  readSuper,
  RELEASE,
  SHARED_FORMAT_VERSION_MIN,
  VOLUME_FORMAT_HASH,
  VOLUME_FORMATS,
  VolumeState,
} from "@holdfast/volume/internal";
import { expect, test } from "vitest";
import { itemsAfter, ROUNDS } from "../fixtures/items.mjs";
import { MemberWorld, type TestMember, textOf } from "../world/member-world.ts";

const RELEASED = [
  { formatVersion: 1, release: "0.1.0" },
  { formatVersion: 2, release: "0.2.0-dev" },
  { formatVersion: 3, release: "0.3.0-dev" },
  { formatVersion: 4, release: "0.3.0-dev" },
  { formatVersion: 5, release: "0.3.0-dev" },
  { formatVersion: 6, release: "0.3.0" },
  { formatVersion: 7, release: "0.4.0" },
].map((made) => {
  const packed = readFileSync(new URL(`../fixtures/format-${made.formatVersion}.br`, import.meta.url));
  return { ...made, image: new DeviceImage(brotliDecompressSync(packed)) };
});
const EARLIER = RELEASED.filter(({ formatVersion }) => formatVersion < FORMAT_VERSION);
const OF_OTHER_PROTOCOLS = EARLIER.filter(({ formatVersion }) => formatVersion < SHARED_FORMAT_VERSION_MIN);
const ITEMS = itemsAfter(ROUNDS + 2);

async function itemsOf(world: MemberWorld, { member }: TestMember, dataset?: string): Promise<unknown> {
  const read = async (): Promise<unknown> => {
    const items: unknown[] = [];
    for await (const { key, value } of (await member.dataset(dataset)).scan())
      items.push([textOf(key), textOf(value)]);
    return items;
  };
  return world.finish(read());
}

/** The members of the fixtures were killed on another host. Those of this protocol may only be cut off, so the upgrade waits for their end. */
async function confirmEnds(world: MemberWorld, { member }: TestMember): Promise<void> {
  for (const { rid } of (await world.finish(member.status())).quarantine)
    await world.finish(member.fence(rid, { operator: "ada" }));
}

/** The image of a volume that its next server upgrades at once. */
async function readyForUpgrade({ image, formatVersion }: (typeof RELEASED)[number]): Promise<DeviceImage> {
  if (formatVersion < SHARED_FORMAT_VERSION_MIN) return image;
  const world = MemberWorld.of(image);
  const keeper = await world.open({ keepsFormat: true });
  await itemsOf(world, keeper);
  await confirmEnds(world, keeper);
  await world.close(keeper);
  return new DeviceImage(world.device.bytes);
}

test.each(RELEASED)(
  "a volume of release $release opens with every item, and the first member that serves it upgrades an earlier format",
  { timeout: 600_000 },
  async ({ image, ...made }) => {
    const isEarlier = made.formatVersion < FORMAT_VERSION;
    const release = isEarlier ? RELEASE : made.release;
    const world = MemberWorld.of(image);
    const before = await readSuper(world.device, VOLUME_FORMAT_HASH);

    const first = await world.open();

    expect(before.superBlock).toMatchObject(made);
    expect(await itemsOf(world, first)).toEqual(ITEMS);
    expect(await itemsOf(world, first, "others")).toEqual([["other", "dataset"]]);
    expect((await world.finish(first.member.status())).quarantinedBlocks).toBeGreaterThan(0n);
    const isShared = isEarlier && made.formatVersion >= SHARED_FORMAT_VERSION_MIN;
    expect(Boolean(first.member.olderProcesses)).toBe(isShared);
    if (isShared) {
      await confirmEnds(world, first);
      await world.until(() => first.member.olderProcesses === undefined);
    }
    expect(first.member.olderProcesses).toBeUndefined();
    expect(await world.finish(first.member.status())).toMatchObject({
      formatVersion: FORMAT_VERSION,
      release: RELEASE,
    });
    expect(first.host.events.includes("volume.upgraded")).toBe(isEarlier);
    const { superBlock, damagedCopies } = await readSuper(world.device, VOLUME_FORMAT_HASH);
    expect(superBlock).toEqual({
      ...before.superBlock,
      formatVersion: FORMAT_VERSION,
      formatHash: VOLUME_FORMAT_HASH,
      release,
    });
    expect(damagedCopies).toEqual([]);

    const second = await world.open();
    await world.finish((await second.member.dataset()).put("item/", "new"));
    await world.finish(second.member.objects("files").then((store) => store.put("a", "x".repeat(5000))));
    await world.close(first, second);
    const third = await world.open();
    expect(await world.finish(third.member.objects("files").then((store) => store.read("a")))).toHaveLength(
      5000,
    );
    expect(await itemsOf(world, third)).toEqual([["item/", "new"], ...ITEMS]);
    expect(third.host.events).not.toContain("volume.upgraded");
  },
);

test.each(OF_OTHER_PROTOCOLS)(
  "tokens exceed those of release $release, also where the wall clock shows 1970",
  { timeout: 600_000 },
  async ({ image }) => {
    const world = MemberWorld.of(image);
    const { member } = await world.open();

    const { token } = await world.finish(member.namedLocks.lock("job"));

    expect(token).toBeGreaterThan(writeSeqOf(member.report().term, 1n));
  },
);

const FATES = ["lost", "torn", "lands"] as const;

/** By default each write is tried with one fate in turn; HOLDFAST_ALL_CRASHES=1 tries all of them. */
const rounds = process.env["HOLDFAST_ALL_CRASHES"] === "1" ? FATES.length : 1;

test.each(EARLIER.flatMap((earlier) => FATES.slice(0, rounds).map((_, round) => ({ ...earlier, round }))))(
  "the power may fail at any write of an upgrade from format $formatVersion: the next member finds everything, and ends it ($round)",
  { timeout: 600_000 },
  async ({ round, ...earlier }) => {
    const image = await readyForUpgrade(earlier);
    let tried = 0;
    for (let write = 1; ; write += 1) {
      const world = MemberWorld.of(image);
      if (!(await isCutOff(world, write, FATES[(write + round) % FATES.length] ?? "lost"))) break;

      const next = await world.open();
      expect(await itemsOf(world, next)).toEqual(ITEMS);
      expect(await world.finish(next.member.status())).toMatchObject({ formatVersion: FORMAT_VERSION });
      tried += 1;
    }
    // The election, the opening record, two super blocks, and the commit with its nodes.
    expect(tried).toBeGreaterThan(6);
  },
);

/** A member upgrades the volume and dies with its write of that number; false if there were fewer. */
async function isCutOff(world: MemberWorld, write: number, fate: (typeof FATES)[number]): Promise<boolean> {
  const { host } = world.begin();
  let writes = 0;
  const writeOn = host.device.write.bind(host.device);
  Object.assign(host.device, {
    write: (offsetBytes: bigint, bytes: Uint8Array, options: WriteOptions) => {
      if (!isHint(offsetBytes)) writes += 1;
      if (writes !== write || isHint(offsetBytes)) return writeOn(offsetBytes, bytes, options);
      const length = { lost: 0, torn: 512, lands: bytes.length }[fate];
      world.device.bytes.set(bytes.subarray(0, length), Number(offsetBytes));
      host.kill();
      return new Promise<void>(() => {});
    },
  });
  await world.until(() => host.isDead || host.events.includes("volume.upgraded"));
  return host.isDead;
}

test("an earlier release cannot take the state of an upgraded volume for one of its own", () => {
  expect(() => FirstVolumeState.decode(VolumeState.encode(EMPTY_STATE))).toThrow(RangeError);
});

test("what stands on a volume does not change without a new format version", () => {
  expect({ formatVersion: FORMAT_VERSION, hash: formatHash(VOLUME_FORMATS).toString(16) }).toEqual({
    formatVersion: 8,
    hash: "5bb14ae3604d6fbd",
  });
});

function isHint(offsetBytes: bigint): boolean {
  const block = offsetBytes / 4096n;
  return block >= HINTS_BLOCK && block < HINTS_BLOCK + BigInt(HINTS_COUNT);
}
