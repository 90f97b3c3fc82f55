import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { hasTwoHolders, lateHolder } from "./late-holders.ts";

test("a holder that computes keeps its lock when the server dies (K14)", async () => {
  const { server, lock, compute } = await lateHolder();
  await compute(8);

  server.host.kill();
  await compute(20);

  expect(lock.isHeld).toBe(true);
});

test("a hand-over waits while a holder has neither been prompt nor got the longer lease (K14)", async () => {
  const { world, server, other, lock, compute } = await lateHolder();
  const handOver = () => server.member.handOver(other.member.rid);

  await compute(1);
  await world.clock.advance(50);
  const early = await handOver();
  await world.clock.advance(3000);

  expect([early, await world.finish(handOver()), lock.isHeld]).toEqual([false, true, true]);
});

test("a prompt server keeps its role while a member computes, so that nobody waits for that member's report", async () => {
  const { world, server, other, compute } = await lateHolder();
  const handOver = () => server.member.handOver(other.member.rid);

  await compute(15);
  await world.clock.advance(50);
  const early = await handOver();
  await world.clock.advance(30_000);

  expect([early, await world.finish(handOver())]).toEqual([false, true]);
});

test("a holder keeps its lock if it reads no answer during its first three slices, nor during the next two (K14)", async () => {
  const { world, loop, inbox, lock } = await lateHolder();

  for (const slicesCount of [3, 2, 2]) {
    inbox.block();
    for (let slice = 0; slice < slicesCount; slice += 1) {
      loop.block();
      await world.clock.advance(1020);
      await loop.unblock();
    }
    await inbox.unblock();
  }

  expect(lock.isHeld).toBe(true);
});

test("the others wait the usual time for a holder that has been prompt again (K14)", async () => {
  const { world, loop, other, compute } = await lateHolder();
  await compute(8);
  await world.clock.advance(30_000);

  loop.block();
  const stoppedMs = world.clock.now();
  await world.finish(other.member.namedLocks.lock("job"));

  expect(world.clock.now() - stoppedMs).toBeLessThan(5500);
});

const BREAKS = [
  ["name-stretch-is-learnt", "lives"],
  ["name-stretch-is-recorded", "dies"],
] as const;

const without = await importMutants<{ hasTwoHolders: typeof hasTwoHolders }>(
  new URL("late-holders.ts", import.meta.url),
  BREAKS.map(([rule]) => rule),
);

test.each(BREAKS)(
  "the rule %s keeps a lock from having two holders if the server %s (K14)",
  async (rule, fate) => {
    expect([await hasTwoHolders(fate), await without(rule).hasTwoHolders(fate)]).toEqual([false, true]);
  },
);
