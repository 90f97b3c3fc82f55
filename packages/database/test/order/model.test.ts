/* `SEED=7` runs other programs, and `PROGRAMS=10000` more of them. With `SHRINK=no`, the first program that fails is reported as it is. */
import { useWorkplace } from "@holdfast/workplace";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { PROGRAM_PARTS } from "../program-parts.ts";
import { anyCall, flushBackup } from "./calls.ts";
import { tryChangingFolders } from "./changing/programs.ts";
import { anyCollectionCall } from "./collection-calls.ts";
import { anyContendedCall } from "./contended-calls.ts";
import { tryPrograms } from "./model.ts";
import { anyQueueCall } from "./queue-calls.ts";
import * as subject from "./subject.ts";

const SEED = Number(process.env["SEED"] ?? 1);
const PROGRAMS = Number(process.env["PROGRAMS"] ?? 90);

const shrinks = process.env["SHRINK"] !== "no";

const workplace = useWorkplace();

describe.each(PROGRAM_PARTS)("$name", ({ tags, rangeOf }) => {
  // A long run needs more than the usual limit.
  const options = { tags, timeout: Math.max(300_000, PROGRAMS * 3000) };

  test.for([
    ["in a calm folder", "calm", 0.82],
    ["while the folder grows", "growing", 0.05],
    ["while the folder is full", "full", 0.01],
  ] as const)(
    `calls that are not awaited take effect in their order %s (seed ${SEED})`,
    options,
    async ([, climate, share]) => {
      const trial = {
        seed: SEED,
        ...rangeOf(PROGRAMS * share),
        weights: { [climate]: 1 },
        shrinks,
      };

      await expect(tryPrograms(subject, trial)).resolves.toBeUndefined();
    },
  );

  test(`all calls on a queue take effect in their order (seed ${SEED})`, options, async () => {
    const trial = { seed: SEED, ...rangeOf(PROGRAMS * 0.25), weights: { calm: 1 }, shrinks };

    await expect(tryPrograms(subject, { ...trial, calls: anyQueueCall() })).resolves.toBeUndefined();
  });

  test(
    `the calls on a collection keep their order, and its queries see earlier writes (seed ${SEED})`,
    options,
    async () => {
      const trial = { seed: SEED, ...rangeOf(PROGRAMS * 0.25), weights: { calm: 1 }, shrinks };

      await expect(tryPrograms(subject, { ...trial, calls: anyCollectionCall() })).resolves.toBeUndefined();
    },
  );

  test(`a backup has the effect of all calls before its flush (seed ${SEED})`, options, async () => {
    const trial = {
      seed: SEED,
      ...rangeOf(PROGRAMS * 0.02),
      weights: { "backed up": 1 },
      shrinks,
    };
    const calls = fc.oneof(
      { weight: 8, arbitrary: anyCall([100, 5000, 1_500_000]) },
      fc.constant(flushBackup()),
    );

    await expect(tryPrograms(subject, { ...trial, calls })).resolves.toBeUndefined();
  });

  test(`contended transactions commit, whatever their bodies wait for (seed ${SEED})`, options, async () => {
    const trial = { seed: SEED, ...rangeOf(PROGRAMS * 0.06), weights: { calm: 1 }, shrinks };
    const calls = fc.oneof({ weight: 3, arbitrary: anyCall([100, 5000]) }, anyContendedCall());

    await expect(tryPrograms(subject, { ...trial, calls })).resolves.toBeUndefined();
  });

  test(
    `handles of all kinds give the right results while others change their folder (seed ${SEED})`,
    options,
    async () => {
      const trial = { seed: SEED, ...rangeOf(PROGRAMS * 0.12), shrinks };

      await expect(tryChangingFolders(subject, workplace, trial)).resolves.toBeUndefined();
    },
  );
});
