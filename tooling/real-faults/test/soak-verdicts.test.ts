/* Each verdict of the long runs on one volume can fail. */
import { existsSync } from "node:fs";
import { expect, test } from "vitest";
import { runSoak } from "../src/soak/driver/soak.ts";
import { Written } from "../src/soak/driver/written.ts";

test.each([
  ["the acknowledged values", { kept: "2" }, []],
  ["writes that were cut off", { kept: "3", unsure: "1" }, []],
  ["a lost item", {}, ['kept is absent, not "2" or "3"']],
  ["an overwritten value", { kept: "1" }, ['kept is "1", not "2" or "3"']],
  ["a deleted item", { kept: "2", deleted: "1" }, ['deleted is "1", not absent']],
])("a reading with %s is judged", (_, items, findings) => {
  const written = new Written();
  for (const key of ["kept", "deleted", "unsure"]) written.doubt(key, "1");
  written.acknowledge("kept", "2");
  written.doubt("kept", "3");
  written.acknowledge("deleted", undefined);
  const found = new Map<string, string>(Object.entries(items));

  expect(written.lostIn(found)).toEqual(findings);
});

test.each([
  ["stored", 0],
  ["planted loss", 1],
])("a run that expects the item %j exits with %i, and leaves no volume", async (key, code) => {
  let path = "";

  const exitCode = await runSoak({ label: "verdicts", sizeMib: 16 }, async (soak) => {
    path = soak.url;
    const written = new Written();
    written.acknowledge(key, "1");
    soak.report(written.lostIn(new Map([["stored", "1"]])));
  });

  expect([exitCode, existsSync(path)]).toEqual([code, false]);
});
