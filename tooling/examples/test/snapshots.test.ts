import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { makeVolume } from "holdfast";
import { expect, onTestFinished, test } from "vitest";
import { EXAMPLES, startExample } from "./example.ts";
import { makeProject } from "./project.ts";

test("the program in the manual of snapshots prints what the manual shows", async () => {
  const folder = makeProject("snapshots.mjs");
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const url = join(folder, "prices.hf");
  await makeVolume(url, { sizeBytes: 16n << 20n });

  const child = startExample(join(folder, "snapshots.mjs"), [url]);

  await child.output.until(/tea is 5/);
  expect(await child.ended).toBe(0);
  const manual = readFileSync(join(EXAMPLES, "../../docs/reference/open-volume.md"), "utf8");
  expect(manual).toContain(readFileSync(join(EXAMPLES, "snapshots.mjs"), "utf8"));
  expect(manual).toContain(`text\n${await child.output.whole}\`\`\``);
});
