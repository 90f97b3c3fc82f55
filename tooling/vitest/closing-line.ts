import { relative, sep } from "node:path";
import type { SerializedError } from "vitest";
import type { Reporter, TestCase, TestModule, TestSuite } from "vitest/node";

type Part = TestModule | TestSuite | TestCase;

/** Ends a run with plain lines that `.ci/run` reads: `SKIP 2 FILE > NAME` for what was skipped, then `12 passed, 0 failed, 2 skipped`. */
export class ClosingLine implements Reporter {
  onTestRunEnd(modules: readonly TestModule[], unhandledErrors: readonly SerializedError[]): void {
    const count = { passed: 0, failed: unhandledErrors.length, skipped: 0 };
    for (const module of modules) {
      const outcomes = chosenTests(module).map(outcomeOf);
      for (const outcome of outcomes) count[outcome] += 1;
      // A file that never loaded, or failed after its tests, has no test to fail, so count the file itself.
      if (module.state() === "failed" && !outcomes.includes("failed")) count.failed += 1;
    }
    const skips = modules.flatMap((module) => [...module.children].flatMap(skipLines)).join("");
    // Vitest prints these without the word that `.ci/run` looks for.
    const unhandled = unhandledErrors
      .map((error) => `FAIL outside of any test\n${causeOf(error)}\n`)
      .join("");
    const skipped = count.skipped > 0 ? `, ${count.skipped} skipped` : "";
    process.stdout.write(`${unhandled}${skips}${count.passed} passed, ${count.failed} failed${skipped}\n`);
  }
}

/** One line with the message of an error, the test file that was running, and the top of the stack. */
function causeOf({
  message,
  stack = "",
  VITEST_TEST_PATH: path = "an unknown file",
}: SerializedError): string {
  const frames = stack.split("\n").filter((line) => line.trimStart().startsWith("at "));
  return `${message} (during ${String(path)}) ${frames.slice(0, 2).join("")}`.replaceAll(/\s+/g, " ");
}

/** A suite that was skipped whole has one line. */
function skipLines(part: TestSuite | TestCase): string[] {
  const tests = chosenTests(part);
  const result = tests[0]?.result();
  if (result?.state !== "skipped" || tests.some((test) => outcomeOf(test) !== "skipped"))
    return part.type === "suite" ? [...part.children].flatMap(skipLines) : [];
  const path = relative(".", part.module.moduleId).replaceAll(sep, "/");
  const line = `SKIP ${tests.length} ${path} > ${part.fullName}${result.note ? ` # ${result.note}` : ""}`;
  return [`${line.replaceAll("\n", " ")}\n`];
}

/** Vitest leaves the tests of a dead worker pending, and calls those behind a failed `beforeAll` skipped. */
function outcomeOf(test: TestCase): "passed" | "failed" | "skipped" {
  const { state } = test.result();
  return state === "pending" || (state === "skipped" && hasErrors(test.parent)) ? "failed" : state;
}

function hasErrors(group: TestModule | TestSuite): boolean {
  return group.errors().length > 0 || (group.type === "suite" && hasErrors(group.parent));
}

function chosenTests(part: Part): TestCase[] {
  return (part.type === "test" ? [part] : [...part.children.allTests()]).filter(isChosen);
}

/** Vitest reports the tests that a filter leaves out as skipped. They are not counted, so that `skipped` means that something is missing. */
function isChosen(test: TestCase): boolean {
  if (test.result().state !== "skipped") return true;
  const { tagsFilter, testNamePattern } = test.project.vitest.config;
  if (testNamePattern?.test(test.fullName) === false) return false;
  return tagsFilter?.[0] !== (test.tags.includes("long") ? "!long" : "long");
}
