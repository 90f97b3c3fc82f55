/*
 * All tests of `npm test`, `npm run test:long` and `npm run check`. They choose by the tag `long`; a run without a filter has both kinds.
 *
 * Test files share processes, so that each package is loaded and optimised once. A test must restore what it changes in its process, and a module that
 * test files share must not set up anything when it loads (hooks, timeouts).
 */
import { availableParallelism } from "node:os";
import { configDefaults, defineConfig, type TestProjectInlineConfiguration } from "vitest/config";
import { COMPILED, compiledSources } from "./compiled-sources.ts";
import { FileOrder } from "./file-order.ts";
import { PATIENCE } from "./patience.ts";
import { reporters } from "./reporters.ts";
import { SlowestFiles } from "./slow-files.ts";

/** These stand among the tests of real processes, but only compute, on models or on volumes in memory. */
const IN_MEMORY = [
  "packages/level/test/{abstract-suite,model,rules,write-order}.test.ts",
  "packages/backup/test/model/ownership-model.long.test.ts",
];

const ON_NODE =
  "adapters|backup|block-device|database|dataset-endpoints|fences|fuse|host|http|level|origins|platform-node|records|replication-jobs|text|volume-node";

/** These start processes. They have workers of their own, because a fork takes longer the more memory its parent has. */
const REAL = [
  "apps/*/test/**/*.test.ts",
  `packages/@(${ON_NODE})/test/**/*.test.ts`,
  "tooling/{examples,file-systems,processes,surface,workplace}/test/**/*.test.ts",
  "tooling/fuzz/test/fuzz.test.ts",
];

/** Playwright turns on the promise hooks of Node.js for good. They would slow each later file of its process. */
const BROWSER = ["tooling/status-page/test/**/*.test.ts"];

/** These compute, on simulated ports. */
const SIMULATED = [
  `packages/!(${ON_NODE})/test/**/*.test.ts`,
  "tooling/{conformance,memory-ports,mutants,public-calls,simulator,tidy}/test/**/*.test.ts",
  "tooling/fuzz/test/versions.test.ts",
];

/** These measure the heap, so nothing else may have run in their process. */
const ISOLATED = ["packages/net-reliable/test/memory.test.ts"];

/** Vitest would load these only to skip all their tests. */
const NOT_LOADED = process.argv.includes("--tags-filter=!long") ? ["**/*.long.test.ts"] : [];

/** No processor is free for the collector's threads. These flags save 5 % of the processor time of simulated tests. */
const COLLECT_SELDOM = [
  "--single-threaded-gc",
  "--no-memory-reducer",
  "--no-compact",
  "--initial-old-space-size=512",
];

/** Tests provoke these warnings. Listeners still get them. */
const QUIET = "--disable-warning=HoldfastWarning";

const FLAGS = [...COLLECT_SELDOM, QUIET];

/** Short tests of real processes wait half of the time. Long ones compute more, and further workers would only starve their members. */
const EXTRA_WORKERS = process.argv.includes("--tags-filter=long") ? 1 : availableParallelism();

/** Tests of real processes run first, in more workers than there are processors. */
const WHILE_WAITING = {
  maxWorkers: availableParallelism() + EXTRA_WORKERS,
  sequence: { groupOrder: 1 },
};

// Node.js parses these certificates whenever it starts, which can double the time of a start. Tests make their own certificates.
delete process.env["NODE_EXTRA_CA_CERTS"];

// Without credentials, the SDK of S3 would ask the metadata address of a cloud.
process.env["AWS_EC2_METADATA_DISABLED"] = "true";

// The origins of tests are on loopback, where a developer's proxy cannot reach them.
for (const name of ["http_proxy", "HTTP_PROXY", "https_proxy", "HTTPS_PROXY"]) delete process.env[name];

export default defineConfig({
  test: {
    projects: [
      project({ name: "browser", include: BROWSER, ...WHILE_WAITING }),
      project({
        name: "real",
        include: REAL,
        exclude: IN_MEMORY,
        globalSetup: "tooling/workplace/src/install-package.ts",
        execArgv: FLAGS,
        ...WHILE_WAITING,
      }),
      project({
        name: "simulated",
        include: [...SIMULATED, ...IN_MEMORY],
        exclude: ISOLATED,
        execArgv: FLAGS,
      }),
      project({
        name: "isolated",
        include: ISOLATED,
        isolate: true,
        execArgv: FLAGS,
      }),
    ],
    sequence: { sequencer: FileOrder },
    reporters: reporters("minimal", new SlowestFiles()),
  },
});

function project(test: TestProjectInlineConfiguration["test"]): TestProjectInlineConfiguration {
  return {
    plugins: [compiledSources],
    // Otherwise `using` in a test would be compiled into helpers.
    oxc: { target: "esnext" },
    test: {
      isolate: false,
      // One worker for each processor: each further one would optimise the same code again.
      maxWorkers: availableParallelism(),
      sequence: { groupOrder: 2 },
      ...PATIENCE,
      // Node.js loads these itself. Transformed by Vitest, each use of an imported name would be the call of a getter.
      server: { deps: { external: [COMPILED] } },
      ...test,
      exclude: [...(test?.exclude ?? []), ...configDefaults.exclude, ...NOT_LOADED],
    },
  };
}
