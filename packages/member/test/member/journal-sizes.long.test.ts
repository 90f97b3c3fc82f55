import { MIB } from "@holdfast/environment/internal";
import { beforeEach, describe, expect, test } from "vitest";
import { MemberWorld, type TestMember, textOf } from "../world/member-world.ts";

const LONG = "x".repeat(60_000);

/** After so long without writes a member has given back what only a busy one needs. */
const REST_MS = 90_000;

let world: MemberWorld;
let server: TestMember;

beforeEach(async () => {
  world = await MemberWorld.format({ sizeBytes: 1024 * MIB });
  server = await world.open();
});

test("250 members that wrote a little and rest take no more than two thirds of a volume of 1 GiB", async () => {
  const before = await freeBlocks();
  const members = [await world.open(), await world.open(), await world.open(), await world.open()];
  for (const [index, member] of members.entries()) await write(member, `k${index}`, 3);

  await world.clock.advance(REST_MS);

  const { totalBlocks } = await world.finish(server.member.status());
  const memberBlocks = (before - (await freeBlocks())) / members.length;
  expect(memberBlocks * 250).toBeLessThan((Number(totalBlocks) * 2) / 3);
});

test("a journal grows while much is written, and shrinks when its member rests: all its blocks are free again", async () => {
  const writer = await world.open();
  await write(writer, "warm", 1);
  await world.clock.advance(REST_MS);
  const before = await freeBlocks();

  for (let round = 0; round < 12; round += 1) await write(writer, "k", 30);
  expect(lengths(writer)).toEqual([4096, 4096]);

  await world.clock.advance(REST_MS);
  expect(lengths(writer).slice(2)).toEqual([256, 256]);
  const { length } = await rows(writer);
  expect(length).toBe(31);
  // Segments of the values and metadata take the rest.
  expect(before - (await freeBlocks())).toBeLessThan(2500);
});

test("a journal grows for a transaction that is longer than it, and a replay finds all of it", async () => {
  const writer = await world.open();

  await write(writer, "k", 69);
  writer.host.kill();

  const reader = await world.open();
  expect(await rows(reader)).toHaveLength(69);
});

test.each([
  { fate: "whole", count: 340 },
  { fate: "torn", count: 0 },
])(
  "a transaction of 20 MB whose entry is $fate when its member dies leaves $count items",
  async ({ fate, count }) => {
    const writer = await world.open();
    let isWritten = false;
    world.device.onWrite = ({ block, bytes }) => {
      if (bytes.length < 8 * MIB) return undefined;
      world.device.bytes.set(bytes, Number(block) * 4096);
      if (fate === "torn") world.device.block(block + 1500n).fill(0);
      writer.host.kill();
      isWritten = true;
      return "lose";
    };
    const data = await writer.member.dataset();

    void Promise.allSettled([
      data.batch(Array.from({ length: 340 }, (_, index) => ({ key: `k${index}`, value: LONG }))),
    ]);
    await world.until(() => isWritten);

    expect(await rows(server)).toHaveLength(count);
  },
);

test("a half that grew beyond its usual length for one transaction is cut back after the flush", async () => {
  const writer = await world.open();

  await write(writer, "k", 340);

  expect(await rows(server)).toHaveLength(340);
  expect(lengths(writer)).toEqual([4985, 4096]);
});

test("a transaction of more than 32 MiB is refused with the limit, before anything is written", async () => {
  const data = await server.member.dataset();
  const value = new Uint8Array(65_536);
  const changes = Array.from({ length: 512 }, (_, index) => ({ key: `k${index}`, value }));

  await expect(data.batch(changes)).rejects.toMatchObject({
    code: "ERR_HOLDFAST_TRANSACTION_TOO_LARGE",
    facts: { maxBytes: 32 * MIB - 64 },
  });
});

test("on a full volume a member that rested can delete as much at once as one transaction holds", async () => {
  world = await MemberWorld.format({ sizeBytes: 256 * MIB });
  server = await world.open();
  const resting = await world.open();
  await write(resting, "k", 1);
  await fill(server);

  const data = await resting.member.dataset();
  const changes = Array.from({ length: 30_000 }, (_, index) => ({ key: `k${index}` }));
  await world.finish(data.batch(changes));

  expect(await world.finish(data.get("k0"))).toBeUndefined();
});

test("a member leaves in order while its journal shrinks", async () => {
  const writer = await world.open();
  await write(writer, "k", 69);
  await world.clock.advance(REST_MS / 3);

  await world.close(writer);

  const { members } = await world.finish(server.member.status());
  expect(members).toHaveLength(1);
  expect(await rows(server)).toHaveLength(69);
  expect(server.losses).toEqual([]);
  expect(writer.losses).toEqual([]);
});

describe("single puts of the server's member, on a volume of 64 MiB that can grow", () => {
  /** Of 1 MiB, and of a sixteenth of the data blocks. */
  const [USUAL_BLOCKS, SPARSE_BLOCKS_MIN] = [256, 900];

  beforeEach(async () => {
    world = await MemberWorld.format({ sizeBytes: 64 * MIB });
    server = await world.open({ grower: { onShortage: () => {}, mayGainSpares: () => true } });
    await putSingly("a", 500);
  });

  async function putSingly(prefix: string, count: number, value = "v"): Promise<void> {
    const data = await server.member.dataset();
    for (let index = 0; index < count; index += 1) await world.finish(data.put(`${prefix}${index}`, value));
  }

  async function flushesCount(): Promise<number> {
    await world.clock.advance(100);
    return Number((await world.finish(server.member.status())).manifestVersion);
  }

  test("do not end an epoch with each 224 of them, and a replay finds them all", async () => {
    const before = await flushesCount();

    await putSingly("b", 600);

    expect(await flushesCount()).toBe(before);
    server.host.kill();
    expect(await rows(await world.open())).toHaveLength(1100);
  });

  test("leave a journal whose halves take no more items than the reserves cover", async () => {
    const before = await flushesCount();

    await putSingly("b", 20, LONG);

    expect(await flushesCount()).toBe(before + 1);
  });

  test("leave a journal that takes a long transaction, and shrinks at rest", async () => {
    expect(lengths(server).filter((blocks) => Number(blocks) >= SPARSE_BLOCKS_MIN)).toHaveLength(2);

    await write(server, "b", 40);
    await world.clock.advance(REST_MS);

    expect(lengths(server).slice(-2)).toEqual([USUAL_BLOCKS, USUAL_BLOCKS]);
    expect(await rows(server)).toHaveLength(540);
  });
});

/** Writes until the volume refuses more. */
async function fill(member: TestMember): Promise<void> {
  const writeAll = async (): Promise<void> => {
    for (let round = 0; ; round += 1) await write(member, `full${round}-`, 25);
  };
  await expect(writeAll()).rejects.toMatchObject({ code: "ERR_HOLDFAST_NO_SPACE" });
}

/** One transaction of `count` long values. */
async function write({ member }: TestMember, prefix: string, count: number): Promise<void> {
  const data = await member.dataset();
  const changes = Array.from({ length: count }, (_, index) => ({ key: `${prefix}${index}`, value: LONG }));
  await world.finish(data.batch(changes));
}

async function rows({ member }: TestMember): Promise<readonly string[]> {
  const data = await member.dataset();
  const collect = async (): Promise<string[]> => {
    const values: string[] = [];
    for await (const { value } of data.scan()) values.push(textOf(value) ?? "");
    return values;
  };
  return await world.finish(collect());
}

async function freeBlocks(): Promise<number> {
  return Number((await world.finish(server.member.status())).freeBlocks);
}

/** Lengths that halves of the member's journal got, in order. */
function lengths({ host }: TestMember): readonly unknown[] {
  return host.lines
    .filter(({ facts }) => facts.event === "journal.moved")
    .map(({ facts }) => ("blocks" in facts ? facts.blocks : undefined));
}
