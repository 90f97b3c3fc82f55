import type { Reporter, TestCase, TestModule } from "vitest/node";

/** Ends a run with one plain line that any machine can read: `12 passed, 0 failed`. */
export class ClosingLine implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    const count = { passed: 0, failed: 0, skipped: 0, pending: 0 };
    for (const module of modules) {
      for (const test of module.children.allTests()) if (isChosen(test)) count[test.result().state] += 1;
      // A file that never loaded has no tests to fail, so count the file itself.
      if (module.errors().length > 0) count.failed += 1;
    }
    const skipped = count.skipped > 0 ? `, ${count.skipped} skipped` : "";
    process.stdout.write(`${count.passed} passed, ${count.failed} failed${skipped}\n`);
  }
}

/** Vitest reports the tests of the other command as skipped. They are not counted, so that `skipped` means that something is missing. */
function isChosen({ project, tags }: TestCase): boolean {
  const [filter] = project.vitest.config.tagsFilter ?? [];
  return filter !== (tags.includes("long") ? "!long" : "long");
}
