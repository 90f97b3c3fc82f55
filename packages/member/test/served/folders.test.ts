import { expect, test, vi } from "vitest";
import { MemberWorld } from "../world/member-world.ts";
import { followed } from "./followers.ts";

const FOLDER = { servesDatasets: true };
const IDS = Array.from({ length: 36 }, (_, index) => `${index.toString(36)}-id`);

test("the first write of a second process waits for no hand-over (D48)", async () => {
  const world = await MemberWorld.format();
  const first = await world.open(FOLDER);
  await world.finish((await first.member.dataset()).put("user/ada", "1815"));
  const second = await world.open(FOLDER);

  await world.finish((await second.member.dataset()).put("user/grace", "1906"));

  expect((await world.finish(second.member.status())).served).toMatchObject([{ firstByte: 0x75, parts: 0 }]);
});

test("locks do not change hands when rare requests spread over many first bytes (D48)", async () => {
  const { crowd, server, one, other } = await followed("folder");
  const revocations = vi.spyOn(server.member.store, "invalidate");

  for (const [index, id] of [...IDS.slice(0, 6), ...IDS.slice(0, 6).toReversed()].entries()) {
    const [writer, reader] = index % 2 === 0 ? [one, other] : [other, one];
    await crowd.finish(writer.items.put(id, `${index}`));
    expect(await crowd.read(reader, id)).toBe(`${index}`);
    await crowd.finish(crowd.sleep(4000));
  }

  expect([one.journal.writeCount, other.journal.writeCount]).toEqual([0, 0]);
  expect(revocations).not.toHaveBeenCalled();
});

test.each([
  [2000, 200, true],
  [14_000, 1, true],
  [4, 229_000, true],
  [4, 240_000, false],
])(
  "readers do not lose a dataset to an import of %i items of %i bytes: %s (D48)",
  async (count, length, isShipped) => {
    const { crowd, one, other } = await followed("folder");
    const value = "x".repeat(length);

    await crowd.finish(
      other.items.batch(Array.from({ length: count }, (_, key) => ({ key: `${key}`, value }))),
    );

    expect(other.journal.writeCount === 0).toBe(isShipped);
    expect(await crowd.read(one, `${count - 1}`)).toBe(value);
  },
);

test("a rolling deploy does not move the server through the old processes", async () => {
  const world = await MemberWorld.format();
  const old = [await world.open(FOLDER), await world.open(FOLDER), await world.open(FOLDER)];
  const all = [...old];

  for (const { member } of old) {
    const started = await world.open(FOLDER);
    all.push(started);
    await world.finish(member.close());
    await world.finish(started.member.status());
  }

  const served = all.flatMap(({ host }, index) => (host.events.includes("server.elected") ? index : []));
  expect(served).toEqual([0, 3]);
});

test("a short visit leaves a lone process with nothing served (D48)", async () => {
  const world = await MemberWorld.format();
  const [lone, visitor] = [await world.open(FOLDER), await world.open(FOLDER)];
  await world.finish((await visitor.member.dataset()).put("a", "1"));
  expect((await world.finish(lone.member.status())).served).toHaveLength(1);

  await world.finish(visitor.member.close());
  await world.finish((await lone.member.dataset()).put("a", "2"));

  expect((await world.finish(lone.member.status())).served).toEqual([]);
});

test("a first byte that was never used costs no round trip, also after a long pause (D49)", async () => {
  const { crowd, one, other } = await followed("folder");
  await crowd.finish(crowd.sleep(30_000));
  await crowd.finish(other.items.put("7-id", "new"));

  one.inbox.block();
  const values = [];
  for (const id of IDS) values.push(await crowd.read(one, id));

  expect(values).toEqual(IDS.map((id) => (id === "7-id" ? "new" : undefined)));
});

test("a range that is only read needs no looks after a while, and its next write is still seen (D50)", async () => {
  const { crowd, kernel, one, other } = await followed("folder");
  for (let count = 0; count < 9000; count += 1) await one.items.get("counter");
  await crowd.finish(crowd.sleep(50));
  await crowd.read(one);

  const { readCount } = kernel;
  expect(readCount).toBeGreaterThan(8000);
  for (let count = 0; count < 100; count += 1) await one.items.get("counter");
  expect(kernel.readCount).toBe(readCount);

  await crowd.finish(other.items.put("counter", "1"));
  expect(await crowd.read(one)).toBe("1");
});
