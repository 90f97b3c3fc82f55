import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import * as rig from "./upkeep-rig.ts";

const without = await importMutants<typeof rig>(new URL("upkeep-rig.ts", import.meta.url), [
  "former-end-reserved",
  "grown-blocks-watched",
  "damage-confirmed",
]);

test("data that fills a grown volume leaves the blocks at its former end alone (A1)", async () => {
  expect((await rig.fillAfterGrowth()).findings).toEqual([]);
  expect((await without("former-end-reserved").fillAfterGrowth()).findings).not.toEqual([]);
});

test("a failed write to a gained block is in doubt like any other (A4)", async () => {
  expect(await rig.doubtsGainedBlocks()).toBe(true);
  expect(await without("grown-blocks-watched").doubtsGainedBlocks()).toBe(false);
});

test("nodes, journals, segments and objects that a writer replaces during a check are no damage (A5)", async () => {
  const report = await rig.checkBesideWriter();

  expect(report).toMatchObject({ findings: [], isComplete: true });
  expect(report.checked.replaced).toBeGreaterThanOrEqual(3);
  expect((await without("damage-confirmed").checkBesideWriter()).isSound).toBe(false);
});
