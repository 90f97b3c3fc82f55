import { fileURLToPath } from "node:url";
import { committedFiles, deadLinks } from "@holdfast/dev/pages";
import { expect, test } from "vitest";

const ROOT = fileURLToPath(new URL("../../../", import.meta.url));

test("no page of the repository has a dead link or anchor", () => {
  const files = committedFiles(ROOT);

  expect(files).toContain("docs/internals/README.md");
  expect(deadLinks(ROOT, files)).toEqual([]);
});
