/* For the tests of one package that start the installed command or library. */
import { fileURLToPath } from "node:url";
import { defineConfig } from "vitest/config";
import { PATIENCE } from "./patience.ts";

export default defineConfig({
  test: {
    globalSetup: fileURLToPath(new URL("../workplace/src/install-package.ts", import.meta.url)),
    ...PATIENCE,
  },
});
