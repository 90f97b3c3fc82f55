/* `SEED=7` runs other programs, and `PROGRAMS=10000` more of them. Each program has its own seed, which repeats it with `PROGRAMS=1`. */
import { describe, expect, test } from "vitest";
import { createAdapter } from "../../src/socket-io.ts";
import { PROGRAM_PARTS } from "@holdfast/database/test/program-parts";
import { openHere } from "@holdfast/database/test/stage";
import { patientFolder } from "../stage.ts";
import { programOf } from "./program.ts";
import { withoutInit } from "./stage.ts";
import { outcomeOf } from "./world.ts";

const SEED = Number(process.env["SEED"] ?? 1);
const PROGRAMS = Number(process.env["PROGRAMS"] ?? 12);

describe.each(PROGRAM_PARTS)("$name", ({ tags, rangeOf }) => {
  // A long run needs more than the usual limit.
  const options = { tags, timeout: Math.max(300_000, PROGRAMS * 3000) };

  test.for([
    ["one server on a handle", 1, "handle", 0.25],
    ["three servers on a handle", 3, "handle", 0.35],
    ["three servers that do not call init", 3, "no-init", 0.25],
    ["three servers on a folder", 3, "folder", 0.15],
  ] as const)(
    `with %s, clients and calls get what the built-in adapter gives them (seed ${SEED})`,
    options,
    async ([, serversCount, kind, share]) => {
      const factory = createAdapter(kind === "folder" ? await patientFolder() : await openHere(":memory:"));
      const adapter = kind === "no-init" ? withoutInit(factory) : factory;
      const { firstProgram, programsCount } = rangeOf(PROGRAMS * share);

      for (let seed = SEED + firstProgram; seed < SEED + firstProgram + programsCount; seed += 1) {
        const program = programOf(seed, serversCount);

        expect(await outcomeOf(program, adapter), `SEED=${seed}`).toEqual(await outcomeOf(program));
      }
    },
  );
});
