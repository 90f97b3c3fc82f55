import { defineConfig } from "vitest/config";

export default defineConfig({
  test: {
    // Longer than a run waits for a stuck host, so that a failure comes with its report.
    testTimeout: 300_000,
    fileParallelism: false,
    // Node.js loads the compiled packages sooner than Vitest transforms them.
    server: { deps: { external: [/\/dist\//] } },
  },
});
