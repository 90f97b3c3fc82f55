import { defineConfig } from "vitest/config";
// @boundaries-ignore The settings of tests are no code of this package.
import { reporters } from "../vitest/reporters.ts";
// @boundaries-ignore The same holds here.
import { SlowestFiles } from "../vitest/slow-files.ts";

// Node.js parses these certificates whenever it starts, and these tests start many processes. They make their own certificates.
delete process.env["NODE_EXTRA_CA_CERTS"];

export default defineConfig({
  test: {
    reporters: reporters("default", new SlowestFiles()),
    globalSetup: "test/bundle-programs.ts",
    // Node.js loads the compiled packages itself. Vitest would transform them, and evaluate the result again for each file.
    server: { deps: { external: [/\/dist\//] } },
    // Real processes on a machine that may have other things to do.
    testTimeout: 180_000,
    // One crowd of processes would starve the members of another test until they are evicted.
    fileParallelism: false,
    // So the packages are loaded and optimised once.
    isolate: false,
    hookTimeout: 60_000,
    // Tests mostly wait for others to notice something.
    maxWorkers: 4,
  },
});
