import { expect, test } from "vitest";
import { MemberWorld, textOf } from "../world/member-world.ts";
import { type Contender, failWrite, gather, increment } from "./crowd.ts";

function resolutionsOf({ host }: Contender): readonly object[] {
  return host.lines.map(({ facts }) => facts).filter(({ event }) => event === "operation.resolved");
}

test.each(["before", "after"] as const)(
  "an increment counts once if the server dies %s its journal write (D6)",
  async (moment) => {
    const { crowd, server, one, other } = await gather();
    await crowd.contend();
    server.journal[moment] = () => {
      server.host.kill();
      failWrite();
    };

    await crowd.finish(increment(one));

    expect(await crowd.read(other)).toBe("1");
    expect(resolutionsOf(one)).toMatchObject([{ wasExecuted: moment === "after" }]);
  },
);

test("a deposed server that wakes up with an unread put does not execute it a second time (D7)", async () => {
  const { crowd, server, one, other } = await gather();
  await crowd.contend();
  server.loop.block();
  await crowd.finish(one.items.put("counter", "early"));
  await crowd.finish(other.items.put("counter", "late"));

  await server.loop.unblock();
  await crowd.finish(crowd.sleep(300));

  expect(resolutionsOf(one)).toMatchObject([{ wasExecuted: false }]);
  expect(await crowd.read(one)).toBe("late");
});

test("the slot of a cancelled write is not reused while its outcome is open (D7)", async () => {
  const { crowd, server, one } = await gather();
  await crowd.contend();
  const aborter = new AbortController();
  const put = (key: string, signal?: AbortSignal): Promise<void> =>
    one.items.transaction(async (transaction) => transaction.put(key, "1"), { signal });
  const slotCount = await crowd.slotCount(server);
  server.journal.before = () => aborter.abort();

  await crowd.finish(put("c1", aborter.signal).catch(() => put("c2")));

  expect(await crowd.slotCount(server)).toBe(slotCount + 1);
});

test("slots go with their members, also if those left under another server (D8)", async () => {
  const { crowd, server, one, other } = await gather();
  await crowd.contend();
  expect(await crowd.slotCount(server)).toBe(2);

  await crowd.world.close(one);
  await crowd.finish(crowd.sleep(20));
  expect(await crowd.slotCount(server)).toBe(1);

  await crowd.world.close(server, other);
  crowd.members.length = 0;
  const [next] = [await crowd.join(), await crowd.join(), await crowd.join()];
  await crowd.contend();
  await crowd.finish(crowd.sleep(20));
  expect(await crowd.slotCount(next)).toBe(2);
});

test("an operation that waits for a lock ends with its caller's eviction (D9)", async () => {
  const { crowd, server, one, other } = await gather();
  await crowd.finish(other.items.put("z", "kept"));
  await crowd.contend();
  other.loop.block();
  one.items.batch(["counter", "z"].map((key) => ({ key, value: "ghost" }))).catch(() => {});
  await crowd.finish(crowd.sleep(20));
  one.host.kill();

  await crowd.finish(server.member.fence(one.member.rid, { operator: "test", force: true }));
  await other.loop.unblock();
  await crowd.finish(crowd.sleep(300));

  expect([await crowd.read(server), await crowd.read(server, "z")]).toEqual(["0", "kept"]);
  expect(server.host.events).toContain("operation.declined");
});

test("a journal write that lands but is reported as failed is no refusal for the caller (D10)", async () => {
  const { crowd, server, one, other } = await gather();
  await crowd.contend();
  server.journal.after = failWrite;

  await crowd.finish(increment(one));

  expect(server.losses).toHaveLength(1);
  expect(await crowd.read(other)).toBe("1");
});

test("no call fails and each counts once when the server closes under load (D11)", async () => {
  const { crowd, server, one, other } = await gather();
  await crowd.contend();
  const counting = [one, other].map((member) => crowd.repeat(100, () => increment(member)));
  await crowd.finish(crowd.sleep(20));

  await crowd.world.close(server);
  const counts = await crowd.finish(Promise.all(counting));

  expect(await crowd.read(one)).toBe(`${counts.reduce((sum, count) => sum + count)}`);
});

test("a caller that closes still gets the answer to a write that it has sent (D11)", async () => {
  const { crowd, server, one, other } = await gather();
  await crowd.contend();
  server.journal.before = () => void one.member.close();

  await crowd.finish(one.items.put("counter", "sent"));
  await crowd.world.close(one);

  expect(await crowd.read(other)).toBe("sent");
});

test("members that open a fresh volume together may write at once (D12)", async () => {
  const world = await MemberWorld.format();
  const visit = async (number: number): Promise<string | undefined> => {
    const items = await (await world.begin().opening).dataset();
    for (let round = 0; round < 5; round += 1) await items.put(`k${number}`, `${round}`);
    return textOf(await items.get(`k${number}`));
  };

  expect(await world.finish(Promise.all([0, 1, 2, 3].map(visit)))).toEqual(["4", "4", "4", "4"]);
});

test("the next server serves a range at once, without hand-overs to find it", async () => {
  const { crowd, server, one, other } = await gather();
  await crowd.contend();
  server.host.kill();

  await crowd.finish(increment(one));

  const lines = [...one.host.lines, ...other.host.lines].map(({ facts }) => facts);
  expect(lines.filter(({ event }) => event === "range.changed")).toMatchObject([{ reason: "inherited" }]);
});
