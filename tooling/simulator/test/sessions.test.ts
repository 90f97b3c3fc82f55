import { importMutant } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { run } from "./session-run.ts";

test("windows fill by count and by bytes, questions are given up in each state, callers are forgotten and come back, connections take over", async () => {
  const met = new Set<string>();
  for (let seed = 1n; seed <= 8n; seed++) {
    const { counters, violations } = await run(seed);
    expect(violations).toEqual([]);
    for (const [name, count] of counters.entries()) if (count > 0) met.add(name);
  }

  expect([...met].sort()).toEqual([
    "cancelled-heard",
    "cancelled-under-way",
    "cancelled-waiting",
    "session-forgotten",
    "session-held-back",
    "session-stolen",
    "window-full-bytes",
    "window-full-count",
  ]);
});

test("one seed is one course of events", async () => {
  expect((await run(3n)).traceHash).toBe((await run(3n)).traceHash);
});

test("a server that takes again what it did not acknowledge is noticed", async () => {
  const mutant = await importMutant<{ run: typeof run }>(new URL("session-run.ts", import.meta.url), [
    "session-dedupe",
  ]);
  const found: string[] = [];
  for (let seed = 1n; seed <= 4n; seed++)
    found.push(...(await mutant.run(seed)).violations.map(({ type }) => type));

  expect(found).toContain("session");
});
