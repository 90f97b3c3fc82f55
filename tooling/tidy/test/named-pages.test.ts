import { describe, expect, test } from "vitest";
import * as tidy from "../src/index.ts";

/** The messages of a rule for these files below `docs`. */
function found(rule: tidy.Rule, tree: Readonly<Record<string, string>>): readonly string[] {
  return rule(Object.entries(tree).map(([path, text]) => ({ path: `docs/${path}`, text }))).map(
    ({ message }) => message,
  );
}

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
