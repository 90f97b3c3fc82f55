import { defineConfig } from "vitest/config";
// @boundaries-ignore The settings of tests are no code of this package.
import { PATIENCE } from "../../tooling/vitest/patience.ts";

export default defineConfig({
  test: {
    globalSetup: "./test/install-package.ts",
    ...PATIENCE,
  },
});
