import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { playLaps } from "./laps.ts";

/** `HOLDFAST_ELECTIONS=100000 npm test --prefix packages/quorum -- test/laps.test.ts` plays a long search. */
const ELECTIONS = Number(process.env["HOLDFAST_ELECTIONS"] ?? 1500);

const RULES = [
  ["slots-wait-for-winners", "slots begin another lap though their winners may come back"],
  ["preparer-is-awaited", "two servers prepare the same slots"],
  ["seam-check", "checks end with the bank"],
  ["commit-check", "a server does not look for a successor"],
  ["check-next-term-only", "a check stops at a term that was only bid for"],
] as const;

const without = await importMutants<{ playLaps: typeof playLaps }>(new URL("laps.ts", import.meta.url), [
  ...RULES.map(([rule]) => rule),
  "check-enters-extent",
  "extent-is-written",
]);

test(
  "slots are used lap after lap, and nothing that lands late, in part or never loses or forks anything",
  { tags: "long", timeout: 1_800_000 + ELECTIONS * 20 },
  () => {
    const total: Record<string, number> = { elections: 0 };

    for (let seed = 1; Number(total["elections"]) < ELECTIONS; seed += 1) {
      const story = playLaps({ seed, elections: 1000, slots: seed % 3 === 0 ? 8 : 32 });
      for (const [key, count] of Object.entries(story)) total[key] = (total[key] ?? 0) + Number(count);
    }

    const { exhausted: _, halted: _halted, moves: _moves, electionsInExtents: _won, ...counts } = total;
    expect(Object.entries(counts).filter(([, count]) => count <= 20)).toEqual([]);
    if (ELECTIONS > 1500) console.log(JSON.stringify(total));
  },
);

test("a late first record in one copy and a torn write in the other halt elections, and no older record is adopted (T1)", () => {
  expect(playLaps({ seed: 45, elections: 100, slots: 8 }).halted).toBe(1);
});

test.each(RULES)("the search notices when a rule is left out: %s (%s)", { tags: "long" }, (rule) => {
  const mutant = without(rule);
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

test(
  "where no death is confirmed, terms move from extent to extent, and no commit is lost or forks (T7)",
  { tags: "long", timeout: 1_800_000 + ELECTIONS * 20 },
  () => {
    const total = { elections: 0, electionsInExtents: 0, moves: 0, mostMoves: 0 };

    for (let seed = 1; total.elections < ELECTIONS / 2; seed += 1) {
      const story = playLaps({ seed, elections: 400, slots: seed % 2 === 0 ? 32 : 48, isUnfenced: true });
      for (const key of ["elections", "electionsInExtents", "moves"] as const) total[key] += story[key];
      total.mostMoves = Math.max(total.mostMoves, story.moves);
    }

    if (ELECTIONS > 1500) console.log(JSON.stringify(total));
    expect(total.electionsInExtents).toBeGreaterThan(100);
    expect(total.mostMoves).toBeGreaterThan(2);
  },
);

test.each([
  ["check-enters-extent", /fork|was adopted/],
  ["extent-is-written", /no longer belong to this volume|damaged/],
])("the search notices when a rule of moves is left out: %s", { tags: "long" }, (rule, complaint) => {
  const mutant = without(rule);

  expect(() => {
    for (let seed = 1; seed <= 200; seed += 1)
      mutant.playLaps({ seed, elections: 300, slots: 16, isUnfenced: true });
  }).toThrow(complaint);
});
