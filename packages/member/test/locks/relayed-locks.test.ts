import { RELAYED_CLAIMS_MAX } from "@holdfast/lock-protocol/internal";
import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { NamedWorld } from "./named-world.ts";
import { contend, Guest } from "./relayed-world.ts";

const SEEDS = Array.from({ length: Number(process.env["SEEDS"] ?? 8) }, (_, index) => index + 1);

test("a client keeps its lock through the death of its member, and of the server (K10)", async () => {
  const world = new NamedWorld();
  const guest = new Guest(world, 101n);
  const lock = await guest.locks.lock("x");
  const rival = world.client("rival");
  const wanted = rival.locks.lock("x");

  guest.route.stall();
  await world.clock.advance(300);
  guest.move();
  await world.clock.advance(2000);
  world.elect();
  rival.follow();
  guest.route.follow(world);

  expect([await world.after(2000, wanted), lock.isHeld]).toEqual(["waits", true]);
});

test("the signal of a client that is cut off aborts before another caller gets its lock (K9)", async () => {
  const world = new NamedWorld();
  const guest = new Guest(world, 101n);
  const { signal } = await guest.locks.lock("x");
  const wanted = world.client("rival").locks.lock("x");

  guest.route.stall();

  expect([await world.after(900, wanted), signal.aborted]).toEqual(["waits", true]);
  expect(await world.after(200, wanted)).toMatchObject({ isHeld: true });
});

test("a client that outlives a restore of the volume loses its lock, and gets locks from the server of an earlier term", async () => {
  const world = new NamedWorld();
  world.elect();
  const guest = new Guest(world, 101n);
  const former = await guest.locks.lock("x");

  world.putBack();
  guest.move();

  expect(await world.after(1500, guest.locks.lock("y"))).toMatchObject({ isHeld: true });
  expect(former.isHeld).toBe(false);
});

test("a client has a limited number of locks", async () => {
  const { locks } = new Guest(new NamedWorld(), 101n);

  await Promise.all(Array.from({ length: RELAYED_CLAIMS_MAX }, (_, index) => locks.lock(`n${index}`)));

  await expect(locks.lock("more")).rejects.toMatchObject({ code: "ERR_HOLDFAST_LOCK_TABLE_FULL" });
});

test.each(SEEDS)("no fault makes two holders (seed %i) (K9, K10)", async (seed) => {
  const { grantCount, ...faults } = await contend(seed);

  expect(faults).toEqual({ overlapCount: 0, errors: [] });
  expect(grantCount).toBeGreaterThan(1);
});

const RULES = ["relayed-routes", "name-lease-lapses"];
const without = await importMutants<{ contend: typeof contend }>(
  new URL("relayed-world.ts", import.meta.url),
  RULES,
);

test.each(RULES)("the same faults make two holders without the rule %s", async (rule) => {
  let overlapCount = 0;

  for (let seed = 1; seed <= 50 && overlapCount === 0; seed += 1)
    ({ overlapCount } = await without(rule).contend(seed));

  expect(overlapCount).toBeGreaterThan(0);
});
