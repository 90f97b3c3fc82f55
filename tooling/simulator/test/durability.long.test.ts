import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { play } from "./cache-plays.ts";

/** The seed decides which pages survive. */
const SEEDS_MAX = 60n;

const NOTHING = /^$/;
const DAMAGE = /JOURNAL_DAMAGED/;
const LOSS = /^not-durable: .* was durable, and is lost/;

/** The rule, its schedule, and what the judges find without and with it. */
const RULES = [
  ["claim-is-rewritten", "a failed claim", /^(inspection|landing|not-durable|no-progress)/, NOTHING],
  ["strict-write-binds-group", "a mixed group", LOSS, NOTHING],
  ["strict-entry-flushes", "a strict write behind a failed entry", LOSS, NOTHING],
  ["gap-is-no-damage", "a chain of transactions", DAMAGE, NOTHING],
  ["replay-ends-at-gap", "a chain of transactions", /^not-durable: .* read/, NOTHING],
  ["flushed-gap-is-damage", "rot in a flushed entry", LOSS, DAMAGE],
  ["flush-is-proven", "rot in a flushed entry", LOSS, DAMAGE],
  ["epoch-awaits-flush", "a new epoch while syncs stall", /JOURNAL_DAMAGED|^not-durable/, NOTHING],
  ["journal-flushes-soon", "an idle second", LOSS, NOTHING],
  ["late-flush-ends-relaxing", "a second of stalled syncs", LOSS, NOTHING],
  ["failed-flush-ends-member", "a strict write behind a failed entry", LOSS, NOTHING],
  ["evicted-entry-is-no-damage", "a write behind an evicted entry", /JOURNAL_LOST/, NOTHING],
  ["cut-awaits-flush", "a snapshot behind a failed entry", LOSS, NOTHING],
] as const;

const without = await importMutants<{ play: typeof play }>(
  new URL("cache-plays.ts", import.meta.url),
  RULES.map(([rule]) => rule),
);

test.each(RULES)("a member without the rule %s is found out after %s", async (rule, name, broken, intact) => {
  let [seed, found] = [0n, ""];
  while (found === "" && seed < SEEDS_MAX) found = await without(rule).play(name, (seed += 1n));

  expect(found, `seed ${seed}`).toMatch(broken);
  expect(await play(name, seed), `seed ${seed}`).toMatch(intact);
});
