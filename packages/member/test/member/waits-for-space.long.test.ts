/*
 * A large write waits for space on a full volume, and the server's rounds of reclaiming are slow: the flush of one member never ends.
 */
import { deviceWith, MIB, sleep } from "@holdfast/environment/internal";
import type { Dataset } from "@holdfast/datasets";
import { importMutant } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { MemberWorld, textOf } from "../world/member-world.ts";

const NO_SPACE = "ERR_HOLDFAST_NO_SPACE";

interface FullVolume {
  readonly world: MemberWorld;
  readonly writer: Dataset;
  readonly reader: Dataset;
}

/** Sixteen values of 60 kB under one lock. */
function large(prefix = "x"): { readonly key: string; readonly value: Uint8Array }[] {
  return Array.from({ length: 16 }, (_, index) => ({
    key: `${prefix}${index}`,
    value: new Uint8Array(60_000),
  }));
}

/** What has become of a call so far. */
function follow(call: Promise<unknown>): { outcome: unknown } {
  const state: { outcome: unknown } = { outcome: "waits" };
  call.then(
    () => (state.outcome = "done"),
    (error: { readonly code: string }) => (state.outcome = error.code),
  );
  return state;
}

async function fill(world: MemberWorld): Promise<FullVolume> {
  let isStalled = false;
  const slowDevice = deviceWith(world.device, {
    write: async (offset, bytes, options) => {
      if (isStalled) await new Promise(() => {});
      await world.device.write(offset, bytes, options);
    },
  });
  const [server, member] = [await world.open(), await world.open()];
  const slow = await world.open({ device: slowDevice, listenAddress: undefined });
  const [reader, writer] = [await server.member.dataset(), await member.member.dataset()];
  await world.finish(
    writer.batch([
      { key: "a", value: "1" },
      { key: "x", value: "1" },
    ]),
  );
  const slowItems = await slow.member.dataset();
  let ballast: { outcome: unknown } = { outcome: "done" };
  for (let count = 0; ballast.outcome === "done"; count += 1) {
    const next = follow(reader.batch(large(`b${count}/`)));
    await world.until(() => next.outcome !== "waits");
    ballast = next;
  }
  expect(ballast.outcome).toBe(NO_SPACE);
  await world.finish(slowItems.delete("s"));
  isStalled = true;
  return { world, writer, reader };
}

async function fullVolume(): Promise<FullVolume> {
  return await fill(await MemberWorld.format({ sizeBytes: 32 * MIB }));
}

test("a large write that cannot fit is refused after one round of reclaiming, however slow", async () => {
  const { world, writer } = await fullVolume();

  const write = follow(writer.batch(large()));
  await world.clock.advance(10_500);

  expect(write.outcome).toBe(NO_SPACE);
});

test("writes under other locks pass a write that waits for space, and their locks go to other members", async () => {
  const { world, writer, reader } = await fullVolume();
  const write = follow(writer.batch(large()));
  await world.clock.advance(10);

  await world.finish(writer.delete("a"));
  const found = await world.finish(reader.get("a"));

  expect([found, write.outcome]).toEqual([undefined, "waits"]);
});

test.each([
  ["a read of another member", ({ reader }: FullVolume) => reader.get("x")],
  ["a deletion", ({ writer }: FullVolume) => writer.delete("x")],
  ["a transaction that reads", ({ writer }: FullVolume) => writer.transaction((tx) => tx.get("x"))],
])("%s under the lock of a write that waits for space ends within the limit", async (_, begin) => {
  const volume = await fullVolume();
  follow(volume.writer.batch(large()));
  await volume.world.clock.advance(10);

  const call = follow(begin(volume));
  await volume.world.clock.advance(2500);

  expect(call.outcome).toBe("done");
});

/** Deletes a key behind a large write of it that waits, and tells what has become of that write by then. */
async function deleteBehind({ world, writer }: FullVolume): Promise<unknown> {
  const write = follow(writer.batch(large()));
  await world.clock.advance(10);
  const deletion = follow(writer.delete("x0"));
  await world.until(() => deletion.outcome !== "waits");
  return write.outcome;
}

test("a write does not pass an earlier one under the same lock", async () => {
  expect(await deleteBehind(await fullVolume())).toBe(NO_SPACE);
});

test("without that rule the later write takes effect first", async () => {
  const mutant = await importMutant<{ MemberWorld: typeof MemberWorld }>(
    new URL("../world/member-world.ts", import.meta.url),
    ["order-under-one-lock"],
  );
  const volume = await fill(await mutant.MemberWorld.format({ sizeBytes: 32 * MIB }));

  expect(await deleteBehind(volume)).toBe("waits");
});

test("a write that waits for a server, and not for space, is not refused", async () => {
  const world = await MemberWorld.format();
  const [server, member] = [await world.open(), await world.open({ listenAddress: undefined })];
  const items = await member.member.dataset();
  await world.finish(items.put("x", "1"));
  server.host.kill();
  const writes = Promise.all([items.batch(large()), items.put("x", "2")]);
  await world.clock.advance(5000);

  await world.open();
  await world.finish(writes);

  expect(textOf(await world.finish(items.get("x")))).toBe("2");
});

test("a write is not refused after 10 s while slow merges are freeing space for it", async () => {
  const world = await MemberWorld.format({ sizeBytes: 32 * MIB });
  let isSlow = false;
  const device = deviceWith(world.device, {
    write: async (offset, bytes, options) => {
      if (isSlow && bytes.length > 100_000) await sleep(world.clock, 2000);
      await world.device.write(offset, bytes, options);
    },
  });
  const items = await (await world.open({ device })).member.dataset();
  const keys: string[] = [];
  for (let isFull = false; !isFull;) {
    const batch = large(`b${keys.length}/`);
    const write = follow(items.batch(batch));
    await world.until(() => write.outcome !== "waits");
    isFull = write.outcome === NO_SPACE;
    keys.push(...batch.map(({ key }) => key));
  }
  isSlow = true;
  await world.finish(items.batch(keys.filter((_, index) => index % 3 === 0).map((key) => ({ key }))));
  const beganMs = world.clock.now();

  const write = follow(items.batch(large()));
  await world.until(() => write.outcome !== "waits");

  expect([write.outcome, world.clock.now() - beganMs > 10_000]).toEqual(["done", true]);
});
