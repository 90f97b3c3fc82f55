/* For the tests of one package: `npm test --prefix packages/quorum`. Vitest looks in no parent folder, so that script names this file. */
import { defineConfig } from "vitest/config";
import { PATIENCE } from "./tooling/vitest/patience.ts";

export default defineConfig({ test: PATIENCE });
