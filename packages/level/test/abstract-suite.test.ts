import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";

test("the whole test suite of abstract-level passes", { timeout: 180_000 }, async ({ signal }) => {
  const program = fileURLToPath(new URL("abstract-suite.mjs", import.meta.url));

  const { error, output } = await new Promise<{ error: unknown; output: string }>((resolve) => {
    // With the flags of the tests that only compute.
    execFile(process.execPath, [...process.execArgv, program], { signal }, (error, output) =>
      resolve({ error, output }),
    );
  });

  expect(output.match(/^not ok[^]*?^ {2}\.\.\.$/gm)).toBeNull();
  expect(error).toBeNull();
  // A feature that is switched off would lower the count.
  expect(output).toContain("# tests 4706\n# pass  4706\n");
  console.info("abstract-level: 4706 of 4706 assertions pass");
});
