import { expect, test } from "vitest";
import { readTree } from "../src/index.ts";

test("each rule, edge condition and possible scenario of the pages on recovery, patience and rest has a test that carries its number", () => {
  const tree = readTree();
  const page = (name: string): string =>
    tree.find(({ path }) => path === `docs/internals/protocols/${name}`)?.text ?? "";
  const [rules = "", edges = "", scenarios = ""] = page("recovery.md").split(/^\| (?:edge|scenario) \|/m);
  const names = [
    ...namesIn(rules + page("patience.md"), ""),
    ...namesIn(page("election.md"), "").filter((name) => name.startsWith("Y")),
    ...namesIn(edges, "Edge "),
    ...namesIn(scenarios, "Recovery "),
  ];

  const carried = tree
    .filter(({ path }) => path.endsWith(".test.ts"))
    .flatMap(({ text }) => text.match(/\b(?:Y|Edge |Recovery )\d+(?=(?:, [A-Z]\w* ?\d+)*\)")/g) ?? []);

  expect(new Set(carried)).toEqual(new Set(names));
});

function namesIn(table: string, prefix: string): readonly string[] {
  return [...table.matchAll(/^\| (Y?\d+) \|(?!.*cannot happen)/gm)].map(([, number]) => `${prefix}${number}`);
}
