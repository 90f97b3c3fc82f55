/* `SEED=7` runs other programs, and `PROGRAMS=10000` more of them. */
import { expect, test } from "vitest";
import { tryPrograms } from "./model.ts";
import * as subject from "./subject.ts";

const SEED = Number(process.env["SEED"] ?? 1);
const PROGRAMS = Number(process.env["PROGRAMS"] ?? 80);

/** A long run needs more than the usual limit. */
const options = { timeout: Math.max(300_000, PROGRAMS * 3000) };

test.for([
  ["in a calm folder", "calm", 0.94],
  ["while the folder grows", "growing", 0.05],
  ["while the folder is full", "full", 0.01],
] as const)(
  `calls that are not awaited take effect in their order %s (seed ${SEED})`,
  options,
  async ([, climate, share]) => {
    const trial = { seed: SEED, programsCount: Math.ceil(PROGRAMS * share), weights: { [climate]: 1 } };

    await expect(tryPrograms(subject, trial)).resolves.toBeUndefined();
  },
);
