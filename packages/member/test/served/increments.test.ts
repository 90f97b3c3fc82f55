/* Increments that the server executes (D26, docs/internals/protocols/served-ranges.md). */
import { expect, test, vi } from "vitest";
import { failWrite, gather } from "./crowd.ts";

test("concurrent increments of one counter need no transaction, and each gets its own number", async () => {
  const { crowd, server, other } = await gather();
  await crowd.contend();
  const writeCount = server.journal.writeCount;
  const transactions = crowd.members.map(({ member }) => vi.spyOn(member.store, "transaction"));
  // The others arrive during the first write.
  server.journal.hold = crowd.sleep(5);

  const sums = await crowd.each(({ items }) =>
    Promise.all([items.increment("counter"), items.increment("counter")]),
  );

  expect(sums.flat().toSorted((a, b) => a - b)).toEqual([1, 2, 3, 4, 5, 6]);
  expect(await crowd.read(other)).toBe("6");
  expect(server.journal.writeCount - writeCount).toBeLessThan(3);
  expect(transactions.flatMap(({ mock }) => mock.calls)).toEqual([]);
});

test.each([
  ["before", "counter", 47],
  ["after", "counter", 47],
  ["after", "created", 7],
] as const)(
  "an increment has its true result if the server dies %s its journal write: %s",
  async (moment, key, sum) => {
    const { crowd, server, one, other } = await gather();
    await crowd.contend();
    await crowd.finish(other.items.put("counter", "40"));
    server.journal[moment] = () => {
      server.host.kill();
      failWrite();
    };

    expect(await crowd.finish(one.items.increment(key, 7))).toBe(sum);
    expect(await crowd.read(other, key)).toBe(String(sum));
    const resolved = one.host.lines.filter(({ facts }) => facts.event === "operation.resolved");
    expect(resolved).toMatchObject([{ facts: { wasExecuted: moment === "after" } }]);
  },
);

test("a served counter keeps its lifetime, and begins anew after it", async () => {
  const { crowd, one, other } = await gather();
  await crowd.contend();
  const count = ({ items }: typeof one) => crowd.finish(items.increment("calls", 1, { expiresMs: 1000 }));

  const sums = [await count(one)];
  for (const member of [other, one, other]) {
    await crowd.finish(crowd.sleep(400));
    sums.push(await count(member));
  }

  expect(sums).toEqual([1, 2, 3, 1]);
});

test("a served counter whose owner has left begins anew", async () => {
  const { crowd, one, other } = await gather();
  await crowd.contend();
  await crowd.finish(one.items.increment("calls", 5, { ephemeral: true }));
  const whileAlive = await crowd.finish(other.items.increment("calls"));

  await crowd.world.close(one);

  expect([whileAlive, await crowd.finish(other.items.increment("calls"))]).toEqual([6, 1]);
});

test("a served counter that was rounded to -0 counts each increment once", async () => {
  const { crowd, other } = await gather();
  await crowd.contend();
  await crowd.finish(other.items.put("counter", Uint8Array.of(0xc1, 0xd4, 0x01, 0xc0)));

  const sums = await crowd.each(({ items }) => items.increment("counter"));

  expect(sums.toSorted((a, b) => a - b)).toEqual([1, 2, 3]);
  expect(await crowd.read(other)).toBe("3");
});

test("a served increment is refused for its own cause, and those beside it count", async () => {
  const { crowd, one, other } = await gather();
  await crowd.contend();
  await crowd.finish(
    other.items.batch([
      { key: "city", value: "Oslo" },
      { key: "counter", value: "1" },
    ]),
  );

  const outcomes = await crowd.finish(
    Promise.allSettled([
      one.items.increment("city"),
      one.items.increment("counter", Number.MAX_SAFE_INTEGER),
      one.items.increment("counter", -3),
    ]),
  );

  expect(outcomes).toMatchObject([
    { reason: { code: "ERR_HOLDFAST_NOT_A_COUNTER" } },
    { reason: { code: "ERR_HOLDFAST_COUNTER_OVERFLOW" } },
    { value: -2 },
  ]);
  expect([await crowd.read(other, "city"), await crowd.read(other)]).toEqual(["Oslo", "-2"]);
});
