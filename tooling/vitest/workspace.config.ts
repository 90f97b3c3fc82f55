import { readdirSync } from "node:fs";
import { availableParallelism } from "node:os";
import { configDefaults, defineConfig, type TestProjectInlineConfiguration } from "vitest/config";
import { ClosingLine } from "./closing-line.ts";
import { ProcessesFirst } from "./processes-first.ts";

/** Measures the heap, so nothing else may have run in its process. */
const MEASURES_HEAP = { root: "packages/net-reliable", file: "test/memory.test.ts" };

/**
 * Tests of packages share processes, which load the packages once: that takes half of the processor time. A module that test files share must
 * therefore not set up anything when it loads (hooks, timeouts), as those of applications do.
 */
const packages: TestProjectInlineConfiguration[] = readdirSync(
  new URL("../../packages", import.meta.url),
).map((name) => {
  const root = `packages/${name}`;
  const exclude = [...configDefaults.exclude, ...(root === MEASURES_HEAP.root ? [MEASURES_HEAP.file] : [])];
  return { test: { name: `@holdfast/${name}`, root, exclude, isolate: false } };
});

export default defineConfig({
  test: {
    projects: [
      ...packages,
      {
        test: {
          name: "@holdfast/net-reliable, heap",
          root: MEASURES_HEAP.root,
          include: [MEASURES_HEAP.file],
        },
      },
      "apps/*",
      "tooling/conformance",
      "tooling/examples",
      "tooling/file-systems",
      "tooling/memory-ports",
      "tooling/mutants",
      "tooling/public-calls",
      "tooling/server-world",
      "tooling/simulator",
      "tooling/surface",
      "tooling/tidy",
    ],
    // Vitest leaves one processor idle by default, and tests of real processes wait half of the time.
    maxWorkers: availableParallelism() + 1,
    sequence: { sequencer: ProcessesFirst },
    reporters: ["default", new ClosingLine()],
  },
});
