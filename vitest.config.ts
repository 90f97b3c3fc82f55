/* For the tests of one package: `npx vitest run --root packages/quorum`. */
import { defineConfig } from "vitest/config";
import { PATIENCE } from "./tooling/vitest/patience.ts";

export default defineConfig({ test: PATIENCE });
