import { defineConfig } from "vitest/config";

export default defineConfig({
  test: {
    globalSetup: "./test/install-package.ts",
    // A busy machine may take seconds to start a process.
    testTimeout: 60_000,
    hookTimeout: 60_000,
  },
});
