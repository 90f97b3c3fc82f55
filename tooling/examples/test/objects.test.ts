import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { makeVolume } from "holdfast";
import { expect, onTestFinished, test } from "vitest";
import { EXAMPLES, startExample } from "./example.ts";
import { makeProject } from "./project.ts";

test("the program in the manual of objects stores a file and prints it", async () => {
  const folder = makeProject("objects.mjs");
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [url, path] = [join(folder, "objects.hf"), join(EXAMPLES, "objects.mjs")];
  await makeVolume(url, { sizeBytes: 16n << 20n });

  const child = startExample(join(folder, "objects.mjs"), [url, path]);

  await child.output.until(/db\.close/);
  expect(await child.ended).toBe(0);
  expect(await child.output.whole).toBe(readFileSync(path, "utf8"));
  expect(readFileSync(join(EXAMPLES, "../../docs/programs/objects.md"), "utf8")).toContain(
    await child.output.whole,
  );
});
