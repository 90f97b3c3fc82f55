/* `PROGRAMS=5000` runs more programs. Each has a seed of its own, from `SEED` on, so `SEED=17 PROGRAMS=1` repeats one. */
import { describe, expect, test } from "vitest";
import { PROGRAM_PARTS } from "../../program-parts.ts";
import { CALLS, readAll } from "./calls.ts";
import { Choices } from "./choices.ts";
import { Comparison } from "./comparison.ts";
import { newSite, type Site } from "./site.ts";

const SEED = Number(process.env["SEED"] ?? 1);
const PROGRAMS = Number(process.env["PROGRAMS"] ?? 10);

const PROGRAMS_PER_SITE = 25;
const CALLS_PER_PROGRAM = 32;

describe.each(PROGRAM_PARTS)("$name", ({ tags, rangeOf }) => {
  const { firstProgram, programsCount } = rangeOf(PROGRAMS);
  const start = SEED + firstProgram;
  const firstSeeds = Array.from(
    { length: Math.ceil(programsCount / PROGRAMS_PER_SITE) },
    (_, index) => start + index * PROGRAMS_PER_SITE,
  );

  test.each(firstSeeds)(
    "a queue has the starts, data, outcomes and events of the reference (seeds from %i)",
    { tags },
    async (first) => {
      await using site = await newSite();

      for (let seed = first; seed < Math.min(first + PROGRAMS_PER_SITE, start + programsCount); seed += 1)
        await expect(runProgram(site, seed)).resolves.toBeUndefined();
    },
  );
});

async function runProgram(site: Site, seed: number): Promise<void> {
  const choose = new Choices(seed);
  // Each program leaves some calls out, so that the others meet more often.
  const calls = CALLS.filter(([weight]) => weight > 3 || !choose.oneIn(3)).flatMap(([length, call]) =>
    Array.from({ length }, () => call),
  );
  // All programs begin at the same distance from the ticks.
  site.moveTo(Math.ceil(site.nowMs() / 60_000) * 60_000 + 500);
  await using both = await Comparison.begin(site, `seed-${seed}`);
  try {
    for (let count = 1; count <= CALLS_PER_PROGRAM; count += 1) {
      const call = count === CALLS_PER_PROGRAM ? readAll : choose.of(calls);
      choose.notes.push(`\n${call.name}`);
      await call(both, choose);
      await both.rest();
    }
  } catch (cause) {
    throw new Error(`SEED=${seed} differs at the last of these calls:${choose.notes.join(" ")}`, { cause });
  }
}
