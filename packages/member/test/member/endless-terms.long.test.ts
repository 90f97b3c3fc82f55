import { type BlockDevice, deviceWith } from "@holdfast/environment/internal";
import { FlapHold } from "@holdfast/quorum/internal";
import { DEFAULT_MEMBER_TIMING } from "@holdfast/volume/internal";
import { BlockHeader, BlockType } from "@holdfast/wire-format";
import { beforeEach, expect, test } from "vitest";
import { MemberWorld, type TestMember, textOf } from "../world/member-world.ts";

let world: MemberWorld;

beforeEach(async () => {
  world = await MemberWorld.format({ termsMax: 8 });
});

async function put(opened: TestMember, key: string, value: string): Promise<void> {
  await world.finish((await opened.member.dataset()).put(key, value));
}

async function read(opened: TestMember, key: string): Promise<string | undefined> {
  return textOf(await world.finish((await opened.member.dataset()).get(key)));
}

test("a volume that is opened for one write after the other never runs out of terms", async () => {
  for (let count = 0; count < 60; count += 1) {
    const only = await world.open();
    await put(only, `k${count % 7}`, `${count}`);
    await world.close(only);
  }

  const last = await world.open();
  expect(await read(last, "k3")).toBe("59");
  const { term, termsMax, termsUsed } = await world.finish(last.member.status());
  expect(term).toBeGreaterThan(60n);
  expect(termsUsed).toBeLessThan(termsMax);
});

test("while one member has it open all the time, others serve and go, or are killed, without end", async () => {
  let server = await world.open();
  const guest = await world.open({ listenAddress: undefined });

  for (let count = 0; count < 40; count += 1) {
    const next = await world.open();
    await put(guest, "k", `${count}`);
    if (count % 10 === 9) server.host.kill();
    else await world.close(server);
    await world.until(() => next.member.report().isServing);
    await world.clock.advance(1500);
    server = next;
  }

  expect(await read(server, "k")).toBe("39");
  expect(guest.losses).toEqual([]);
  expect((await world.finish(guest.member.status())).term).toBeGreaterThan(40n);
});

test("servers that die while they prepare slots, and whose end nothing confirms, keep nobody from being elected", async () => {
  world = await MemberWorld.format({ termsMax: 16 });
  let server = await world.open();
  const guest = await world.open({ listenAddress: undefined });
  let killedCount = 0;

  for (let count = 0; count < 70; count += 1) {
    const dying: { kill?: () => void } = {};
    const device = killedCount < 2 ? whilePreparing(world.device, () => dying.kill?.()) : world.device;
    const next = await world.open({ device });
    dying.kill = () => {
      killedCount += 1;
      next.host.kill();
    };
    if (!server.host.isDead) await world.close(server);
    await world.until(() => next.host.isDead || next.member.report().isServing);
    await world.clock.advance(1500);
    server = next.host.isDead ? await world.open() : next;
    await put(guest, "k", `${count}`);
  }

  expect(killedCount).toBe(2);
  expect(await read(guest, "k")).toBe("69");
});

test("a volume in ordinary use does not warn that its terms run out", async () => {
  world = await MemberWorld.format({ termsMax: 32 });

  for (let count = 0; count < 42; count += 1) {
    const only = await world.open();
    await world.close(only);

    expect(only.host.events).not.toContain("terms.low");
  }
});

test("however often the server has changed, a voter that saw it all runs for the role within seconds", () => {
  const hold = new FlapHold(DEFAULT_MEMBER_TIMING.quorum.flapHoldMaxMs, 0);

  for (let change = 1; change <= 40; change += 1) hold.count(change * 500);

  expect(hold.until - 40 * 500).toBeLessThanOrEqual(2000);
});

/** A device that tells of the first write of a preparation: it has landed, those behind it never come. */
function whilePreparing(device: BlockDevice, tell: () => void): BlockDevice {
  return deviceWith(device, {
    async write(offset, bytes, options) {
      await device.write(offset, bytes, options);
      const { type } = BlockHeader.decode(bytes.subarray(0, BlockHeader.sizeBytes));
      if (bytes.length > 4096 && type === BlockType.pristine) tell();
    },
  });
}
