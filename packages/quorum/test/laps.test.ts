import { importMutant } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { playLaps } from "./laps.ts";

/** `HOLDFAST_ELECTIONS=100000 npx vitest run --root packages/quorum test/laps.test.ts` plays a long search. */
const ELECTIONS = Number(process.env["HOLDFAST_ELECTIONS"] ?? 1500);

const RULES = [
  ["slots-wait-for-winners", "slots begin another lap though their winners may come back"],
  ["preparer-is-awaited", "two servers prepare the same slots"],
  ["seam-check", "checks end with the bank"],
  ["commit-check", "a server does not look for a successor"],
  ["check-next-term-only", "a check stops at a term that was only claimed"],
] as const;

test(
  "slots are used lap after lap, and nothing that lands late, in part or never loses or forks anything",
  { timeout: 60_000 + ELECTIONS * 20 },
  () => {
    const total: Record<string, number> = { elections: 0 };

    for (let seed = 1; Number(total["elections"]) < ELECTIONS; seed += 1) {
      const story = playLaps({ seed, elections: 1000, slots: seed % 3 === 0 ? 8 : 32 });
      for (const [key, count] of Object.entries(story)) total[key] = (total[key] ?? 0) + Number(count);
    }

    const { exhausted: _, ...counts } = total;
    expect(Object.entries(counts).filter(([, count]) => count <= 20)).toEqual([]);
    if (ELECTIONS > 1500) console.log(JSON.stringify(total));
  },
);

test.each(RULES)("the search notices when a rule is left out: %s (%s)", async (rule) => {
  const mutant = await importMutant<{ playLaps: typeof playLaps }>(new URL("laps.ts", import.meta.url), [
    rule,
  ]);
  const pausesPreparersOften = rule === "preparer-is-awaited";
  const found: unknown[] = [];
  for (let seed = 1; seed <= 60 && found.length === 0; seed += 1) {
    try {
      mutant.playLaps({ seed, elections: 300, slots: 16, pausesPreparersOften });
    } catch (error) {
      found.push(error);
    }
  }

  expect(String(found)).toMatch(/fork|damaged|do not go on|was adopted|was won by/);
});
