import { defineConfig } from "vitest/config";
// @boundaries-ignore The settings of tests are no code of this package.
import { reporters } from "../vitest/reporters.ts";

export default defineConfig({
  test: {
    reporters: reporters("default"),
    // Longer than a run waits for a stuck host, so that a failure comes with its report.
    testTimeout: 300_000,
    fileParallelism: false,
    // Node.js loads the compiled packages sooner than Vitest transforms them.
    server: { deps: { external: [/\/dist\//] } },
  },
});
