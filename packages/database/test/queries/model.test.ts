/* `SEED=7` runs other programs, and `PROGRAMS=100` more of them. `SEED=7 PROGRAMS=1` repeats the program of seed 7. */
import { join } from "node:path";
import { importMutants } from "@holdfast/mutants";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { newFolder } from "@holdfast/workplace";
import { describe, expect, test } from "vitest";
import * as subject from "../order/subject.ts";
import { PROGRAM_PARTS } from "../program-parts.ts";
import { clientHere, openHere } from "../stage.ts";
import { runChoices } from "./choices.ts";
import { runQueries } from "./program.ts";

const SEED = Number(process.env["SEED"] ?? 1);
const PROGRAMS = Number(process.env["PROGRAMS"] ?? 8);

/** The mutants get at most so many programs, which the unchanged code passes. */
const TRIED_COUNT = 8;

const RULES = [
  "query-fixed-first",
  "query-range-second",
  "query-order-third",
  "query-covering-fourth",
  "query-name-last",
  "query-heeds-where",
  "query-heeds-each",
  "query-heeds-case",
  "query-needs-notes",
  "query-ties-ascend",
  "included-follows-record",
];

describe.each(PROGRAM_PARTS)("$name", ({ tags, rangeOf }) => {
  const { firstProgram, programsCount } = rangeOf(PROGRAMS);
  const seeds = Array.from({ length: programsCount }, (_, at) => SEED + firstProgram + at);

  test.for(seeds)(
    "queries agree with a plain array, whatever the indexes are (seed %i)",
    { tags },
    async (seed) => {
      const folder = await newFolder();
      const db = await openHere(folder);
      await using volume = await openPatientVolume(join(folder, "volume.hf"));
      const client = await clientHere(volume);

      expect(await runQueries(seed, { db, is: subject.is, client })).toBeGreaterThan(50);
    },
  );
});

test("the choice of an index follows its rule", async () => {
  await expect(runChoices({ db: await openHere(":memory:"), is: subject.is })).resolves.toBeUndefined();
});

describe("within one process", { tags: "long" }, () => {
  let mutants: Promise<(rule: string) => typeof subject> | undefined;

  test.for(RULES)("a program catches the mutant %s", async (rule) => {
    mutants ??= importMutants<typeof subject>(new URL("../order/subject.ts", import.meta.url), RULES);
    const { open, is } = (await mutants)(rule);
    const runAll = async (): Promise<void> => {
      for (let seed = 0; seed <= TRIED_COUNT; seed += 1) {
        await using db = await open(":memory:");
        await (seed === 0 ? runChoices({ db, is }) : runQueries(seed, { db, is }));
      }
    };

    await expect(runAll()).rejects.toThrow(/differs from the model|does not agree with the record/);
  });
});
