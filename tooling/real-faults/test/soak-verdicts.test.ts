/* Each verdict of the long runs on one volume can fail. */
import { existsSync } from "node:fs";
import { expect, test } from "vitest";
import { runSoak } from "../src/soak/driver/soak.ts";
import { settledFreeBlocks, Verdict } from "../src/soak/driver/verdict.ts";
import { Written } from "../src/soak/driver/written.ts";

test.each([
  ["the acknowledged values", { kept: "2" }, []],
  ["writes that were cut off", { kept: "3", unsure: "1" }, []],
  ["a lost item", {}, ['kept is absent, not "2" or "3"']],
  ["an overwritten value", { kept: "1" }, ['kept is "1", not "2" or "3"']],
  ["a deleted item", { kept: "2", deleted: "1" }, ['deleted is "1", not absent']],
  ["an item that nobody wrote", { kept: "2", stray: "1" }, ["stray was never written"]],
])("a reading with %s is judged", (_, items, findings) => {
  const written = new Written();
  for (const key of ["kept", "deleted", "unsure"]) written.doubt(key, "1");
  written.acknowledge("kept", "2");
  written.doubt("kept", "3");
  written.acknowledge("deleted", undefined);
  const found = new Map<string, string>(Object.entries(items));

  expect([...written.lostIn(found), ...written.straysIn(found)]).toEqual(findings);
});

const REFUSAL = "dead members may still write";

test.each<[string, boolean, (verdict: Verdict) => unknown]>([
  ["space within the slack", false, (verdict) => verdict.expectLevelSpace(100, 90, 10)],
  ["lost space", true, (verdict) => verdict.expectLevelSpace(100, 89, 10)],
  ["parts that add up", false, (verdict) => verdict.expectSpaceToAddUp([1, 2], 3)],
  ["a block in no part", true, (verdict) => verdict.expectSpaceToAddUp([1, 2], 4)],
  ["a block in two parts", true, (verdict) => verdict.expectSpaceToAddUp([1, 2], 2)],
  ["a refusal beside a stopped process", false, (verdict) => verdict.excusesOpening(REFUSAL, 1)],
  ["a refusal without one", true, (verdict) => verdict.excusesOpening(REFUSAL, 0)],
  ["another error beside one", true, (verdict) => verdict.excusesOpening("timed out", 1)],
])("with %s, the run fails: %s", (_, hasFailed, judge) => {
  const verdict = new Verdict(() => {});

  judge(verdict);
  verdict.add([]);

  expect(verdict.hasFailed).toBe(hasFailed);
});

test("a quarantine or a dead member that stays fails the run", async () => {
  const settle = (quarantinedBlocks: bigint, members: string[]) =>
    settledFreeBlocks({ status: async () => ({ freeBlocks: 7n, quarantinedBlocks, members }) }, 1, 0);

  expect(await settle(0n, ["judge"])).toBe(7);
  await expect(settle(1n, ["judge"])).rejects.toThrow("in vain");
  await expect(settle(0n, ["judge", "dead"])).rejects.toThrow("in vain");
});

test.each([
  ["stored", 0],
  ["planted loss", 1],
])("a run that expects the item %j exits with %i, and leaves no volume", async (key, code) => {
  let path = "";

  const exitCode = await runSoak({ label: "verdicts", sizeMib: 16 }, async (soak) => {
    path = soak.url;
    await using volume = await soak.open();
    await (await volume.dataset()).put("stored", "1");
    const written = new Written();
    written.acknowledge(key, "1");
    soak.verdict.add(written.lostIn(await written.readFrom(volume)));
  });

  expect([exitCode, existsSync(path)]).toEqual([code, false]);
});
