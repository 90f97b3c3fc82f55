import { defineConfig } from "vitest/config";
import { PATIENCE } from "../../tooling/vitest/patience.ts";

export default defineConfig({
  test: {
    globalSetup: "./test/install-package.ts",
    ...PATIENCE,
  },
});
