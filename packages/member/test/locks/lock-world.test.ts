import { importMutant } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { LockWorld, type Sightings } from "./lock-world.ts";

const FIRST_SEED = Number(process.env["SEED"] ?? 1);
const SEED_COUNT = process.env["SEED"] === undefined ? 200 : 1;
const STEPS = 600;

test("under deaths, fail-overs, cancels and delays locks never conflict, nobody waits for ever, and no write is missed", () => {
  const sum: Sightings = { failOvers: 0, deaths: 0, cancels: 0, givenBack: 0, declined: 0, admitted: 0 };

  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEED_COUNT; seed += 1) {
    const world = new LockWorld(seed);
    try {
      world.run(STEPS);
    } catch (cause) {
      throw new Error(`SEED=${seed}: ${String(cause)}`, { cause });
    }
    for (const key of Object.keys(sum) as (keyof Sightings)[]) sum[key] += world.sightings[key];
  }

  // Runs that never met what they are for prove nothing; one given seed alone may miss some.
  const unseen = Object.entries(sum).filter(([, count]) => SEED_COUNT > 1 && count < 100);
  expect(unseen).toEqual([]);
});

test("the check would notice: with the rule invalidate-before-commit broken a write is missed", async () => {
  const mutant = await importMutant<{ LockWorld: typeof LockWorld }>(
    new URL("lock-world.ts", import.meta.url),
    ["invalidate-before-commit"],
  );

  expect(() => {
    for (let seed = 1; seed <= 50; seed += 1) new mutant.LockWorld(seed).run(STEPS);
  }).toThrow(/sees \d+ additions of \d+/);
});
