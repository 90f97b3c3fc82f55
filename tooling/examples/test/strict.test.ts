/* `npm run manual` runs these programs, so a mistake in one fails there. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { EXAMPLES } from "./example.ts";

const ROOT = join(EXAMPLES, "../..");

test("the programs of the README, the manual and the examples open their databases with strict", () => {
  const openings = [
    join(ROOT, "README.md"),
    ...filesIn(join(ROOT, "docs")),
    ...filesIn(join(ROOT, "examples")),
  ].flatMap((path) => {
    const text = readFileSync(path, "utf8");
    const code = path.endsWith(".md") ? (text.match(/^```[jt]s\n[^]*?^```/gm) ?? []).join("\n") : text;
    return Array.from(code.matchAll(/(?<![.\w])open\([^)]+\)/g), ([call]) => `${path}: ${call}`);
  });

  expect(openings.length).toBeGreaterThan(30);
  expect(openings.filter((call) => !call.includes("strict: true"))).toEqual([]);
});

function filesIn(folder: string): string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return entry.name === "node_modules" ? [] : filesIn(path);
    return /\.(?:md|mjs)$/.test(path) ? [path] : [];
  });
}
