/* `SEED=7` runs other programs, and `PROGRAMS=100` more of them. `SEED=7 PROGRAMS=1` repeats the program of seed 7. */
import { importMutants } from "@holdfast/mutants";
import { describe, expect, test } from "vitest";
import * as subject from "../order/subject.ts";
import { PROGRAM_PARTS } from "../program-parts.ts";
import { peerHere, peerInProcess } from "./model/peers.ts";
import { runProgram } from "./model/program.ts";

const SEED = Number(process.env["SEED"] ?? 1);
const PROGRAMS = Number(process.env["PROGRAMS"] ?? 2);

const RULES = [
  "collection-reads-definitions",
  "collection-keeps-unbuilt",
  "collection-removes-entry",
  "collection-entry-expires",
  "collection-pass-resumes",
  "index-ignores-case",
  "index-each-element",
  "index-nulls-first",
  "index-low-bound",
  "index-where-missing",
  "index-claim-waits",
];

describe.each(PROGRAM_PARTS)("$name", ({ tags, rangeOf }) => {
  const { firstProgram, programsCount } = rangeOf(PROGRAMS);
  const seeds = Array.from({ length: programsCount }, (_, at) => SEED + firstProgram + at);

  test.for(seeds)(
    "a collection agrees with its model through kills, expiry, a rollback and a restore (seed %i)",
    { tags },
    async (seed) => {
      await expect(runProgram(seed, peerInProcess)).resolves.toBeUndefined();
    },
  );
});

describe("within one process", { tags: "long" }, () => {
  let mutants: Promise<(rule: string) => typeof subject> | undefined;

  test("the unchanged code passes the program that the mutants get", async () => {
    await expect(runProgram(1, () => peerHere(subject))).resolves.toBeUndefined();
  });

  test.for(RULES)("a program catches the mutant %s", async (rule) => {
    mutants ??= importMutants<typeof subject>(new URL("../order/subject.ts", import.meta.url), RULES);
    const mutant = (await mutants)(rule);

    await expect(runProgram(1, () => peerHere(mutant))).rejects.toThrow("differs from the model");
  });
});
