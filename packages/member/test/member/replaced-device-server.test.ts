/*
 * The device is behind a server that is replaced: connections end before writes are answered, and the old server may carry
 * these out at any later time.
 */
import { expect, test } from "vitest";
import { MemberWorld, type TestMember, textOf } from "../world/member-world.ts";

/** Long enough that a few of them fill a half of the journal of this small volume. */
const VALUE = "v".repeat(50_000);

async function put({ member }: TestMember, world: MemberWorld, key: string, value: string): Promise<void> {
  const data = await member.dataset();
  await world.finish(data.put(key, value));
}

async function read({ member }: TestMember, world: MemberWorld, key: string): Promise<string | undefined> {
  const data = await member.dataset();
  return textOf(await world.finish(data.get(key)));
}

/** Ends all connections: what is written in the next moment, to wherever, is not answered. */
async function replaceServer(
  world: MemberWorld,
  writers: readonly TestMember[],
  round: number,
): Promise<void> {
  let count = 0;
  world.device.onWrite = () => {
    count += 1;
    return "part";
  };
  const writes = writers.map((writer, index) => put(writer, world, `${index}/at${round}`, `${round}`));
  await world.clock.advance(50);
  expect(count).toBeGreaterThan(0);
  world.device.onWrite = () => {};
  await Promise.all(writes);
}

test("nobody leaves when the server behind the device is replaced, again and again, and old writes that land late destroy nothing", async () => {
  const world = await MemberWorld.format();
  const crew = [await world.open(), await world.open(), await world.open()];
  const expected = new Map<string, string>();

  for (let round = 0; round < 5; round += 1) {
    await replaceServer(world, crew, round);
    crew.forEach((_, index) => expected.set(`${index}/at${round}`, `${round}`));
    for (const [index, member] of crew.entries()) {
      // Enough to write to each half of the journal again.
      for (let count = 0; count < 50; count += 1) {
        await put(member, world, `${index}/${count % 7}`, `${round} ${count} ${VALUE}`);
        expected.set(`${index}/${count % 7}`, `${round} ${count} ${VALUE}`);
      }
    }
    expect(world.device.landLate()).toBeGreaterThan(0);
  }
  for (const [index, member] of crew.entries()) {
    await put(member, world, `${index}/last`, "in the journal alone");
    expected.set(`${index}/last`, "in the journal alone");
  }

  expect(crew.flatMap(({ losses }) => losses)).toEqual([]);
  // What they acknowledged last stands in their journals only.
  for (const { host } of crew) host.kill();
  const after = await world.open();
  const found = new Map<string, string | undefined>();
  for (const key of expected.keys()) found.set(key, await read(after, world, key));
  expect(found).toEqual(expected);
});

test("a process that served when the server behind the device was replaced serves again", async () => {
  const world = await MemberWorld.format();
  const only = await world.open();

  for (let round = 0; round < 3; round += 1) {
    await replaceServer(world, [only], round);
    expect(await read(only, world, `0/at${round}`)).toBe(`${round}`);
  }

  expect(only.losses).toEqual([]);
  expect(only.member.report().isServing).toBe(true);
});

test("a member that lived through it leaves a few blocks in quarantine, not its journal", async () => {
  const world = await MemberWorld.format();
  const [server, member] = [await world.open(), await world.open()];
  await put(member, world, "before", "1");
  world.device.onWrite = () => "part";
  const written = put(member, world, "k", "1");
  await world.clock.advance(5);
  world.device.onWrite = () => {};
  await written;

  await world.close(member);

  const { quarantinedBlocks } = await world.finish(server.member.status());
  expect(quarantinedBlocks).toBeGreaterThan(0n);
  expect(quarantinedBlocks).toBeLessThan(100n);
});
