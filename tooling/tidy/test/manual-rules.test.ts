import { describe, expect, test } from "vitest";
import * as tidy from "../src/index.ts";

/** The messages of a rule for these files below `docs`. */
function found(rule: tidy.Rule, tree: Readonly<Record<string, string>>): readonly string[] {
  return rule(Object.entries(tree).map(([path, text]) => ({ path: `docs/${path}`, text }))).map(
    ({ message }) => message,
  );
}

describe("the guide", () => {
  const program = '```js\nimport { open } from "holdfast";\n```\n';
  const whole = {
    "guide/README.md": "1. [A](a.md): one.\n2. [B](b.md): two.\n",
    "guide/a.md": `${program}Next: [B](b.md).\n`,
    "guide/b.md": program,
  };

  test("has at most 20,000 words in all its pages", () => {
    const full = { "guide/a.md": "word ".repeat(20_000), "reference/a.md": "more" };

    expect(found(tidy.guideLength, full)).toEqual([]);
    expect(found(tidy.guideLength, { ...full, "guide/b.md": "more" })).toEqual([
      "the guide has 20001 words, more than 20000",
    ]);
  });

  test.each([
    ["is not listed in docs/guide/README.md", { "guide/c.md": program }],
    ["does not begin with a program", { "guide/b.md": `## Later\n${program}` }],
    ["does not end with a link to b.md", { "guide/a.md": program }],
  ])("has no page that %s", (message, change) => {
    expect(found(tidy.guidePages, { ...whole, ...change })).toEqual([message]);
  });

  test("has words of the protocols only in code and in the targets of links", () => {
    const text = "A web\nserver, `member`, [this](fencing.md).\n```\nsegment\n```\nThe server evicts it.";

    expect(found(tidy.guideWords, { "guide/a.md": text, "reference/a.md": text })).toEqual([
      '"server" is a word of the protocols',
      '"evicts" is a word of the protocols',
    ]);
  });
});

describe("a page that is named", () => {
  const printed = { "hosts/fencing.md": "## By `hand`\n", "hosts/nfs.md": "" };

  test("by a source file is there, and so is its heading", () => {
    const names = ["hosts/fencing.md#by-hand", "hosts/fencing.md#gone", "gone.md"].map(
      (name) => `docs/${name}`,
    );
    const tree = { ...printed, "programs/upgrading.md": "", "a.ts": names.join(", ") };

    expect(found(tidy.namedPages, tree)).toEqual(
      names.slice(1).map((name) => `names ${name}, which is not there`),
    );
  });

  test("by a released message stays", () => {
    expect(found(tidy.namedPages, printed)).toEqual(["is missing, and released messages name it"]);
  });
});
