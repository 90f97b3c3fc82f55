/* Each verdict of the long runs on one volume can fail. */
import { existsSync } from "node:fs";
import { expect, test } from "vitest";
import { runSoak } from "../src/soak/driver/soak.ts";
import { Written } from "../src/soak/driver/written.ts";

test.each([
  ["the acknowledged values", { kept: "2" }, []],
  ["a lost item", {}, ["kept is absent, not 2"]],
  ["an overwritten value", { kept: "1" }, ["kept is 1, not 2"]],
])("a reading with %s is judged", (_, items, findings) => {
  const written = new Written();
  written.acknowledge("kept", "1");
  written.acknowledge("kept", "2");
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
