/* An app's life of releases. `SEED=7` runs other lives, and `PROGRAMS=100` more of them. */
import { importMutants } from "@holdfast/mutants";
import { describe, expect, test } from "vitest";
import * as subject from "../order/subject.ts";
import { PROGRAM_PARTS } from "../program-parts.ts";
import { Life, peerHere, peerInProcess } from "./life/life.ts";
import { liveRandomly } from "./life/random-life.ts";
import { SCENES } from "./life/scenes.ts";

const SEED = Number(process.env["SEED"] ?? 1);
const PROGRAMS = Number(process.env["PROGRAMS"] ?? 4);

describe.each(PROGRAM_PARTS)("$name", ({ tags, rangeOf }) => {
  const { firstProgram, programsCount } = rangeOf(PROGRAMS);
  const seeds = Array.from({ length: programsCount }, (_, at) => SEED + firstProgram + at);

  test.for(seeds)(
    "random releases and rollbacks end as the manual says (seed %i)",
    { tags },
    async (seed) => {
      const life = await Life.begin(() => peerHere(subject));

      await expect(liveRandomly(life, { seed, startsCount: 25 })).resolves.toBeUndefined();
    },
  );
});

test(`so do they in processes that are killed in a pass (seed ${SEED})`, { tags: "long" }, async () => {
  const life = await Life.begin(peerInProcess);

  await life.start({ list: [{ name: "m0" }] }, { stopsAt: 17, isKilled: true });
  await liveRandomly(life, { seed: SEED, startsCount: 20, hasKills: true });

  expect(life.seen).toContain("SIGKILL");
});

describe.each(SCENES)("$name", { tags: "long" }, ({ catches, play }) => {
  test("the unchanged code agrees with the model", async () => {
    await expect(play(await Life.begin(() => peerHere(subject)))).resolves.not.toThrow();
  });

  test.for(Object.entries(catches))("the model catches the mutant %s", async ([rule, difference]) => {
    const mutant = await mutantWithout(rule);

    await expect(play(await Life.begin(() => peerHere(mutant)))).rejects.toThrow(
      `${difference} differs from the model`,
    );
  });
});

let mutants: Promise<(rule: string) => typeof subject> | undefined;

async function mutantWithout(rule: string): Promise<typeof subject> {
  const rules = SCENES.flatMap(({ catches }) => Object.keys(catches));
  mutants ??= importMutants<typeof subject>(new URL("../order/subject.ts", import.meta.url), rules);
  return (await mutants)(rule);
}
