import type { Reporter, TestCase, TestModule, TestSuite } from "vitest/node";

const PAUSE_MS = 15_000;

/** Prints each failure when it occurs, and now and then how far the run is. Vitest's summary has the details of the failures. */
export class Progress implements Reporter {
  #startedMs = 0;
  #printedMs = 0;
  readonly #count = { files: 0, passed: 0, failed: 0 };

  onTestRunStart(): void {
    this.#startedMs = this.#printedMs = performance.now();
  }

  onTestCaseResult(test: TestCase): void {
    const { state, errors = [] } = test.result();
    if (state === "passed") this.#count.passed += 1;
    if (state === "failed") this.#printFailure(`${test.module.relativeModuleId} > ${test.fullName}`, errors);
    if (performance.now() - this.#printedMs < PAUSE_MS) return;
    this.#printedMs = performance.now();
    const seconds = Math.round((this.#printedMs - this.#startedMs) / 1000);
    const { files, passed, failed } = this.#count;
    process.stdout.write(
      `after ${seconds} s: ${files} files done, ${passed} tests passed, ${failed} failed\n`,
    );
  }

  onTestSuiteResult(suite: TestSuite): void {
    this.#printFailure(`${suite.module.relativeModuleId} > ${suite.fullName}`, suite.errors());
  }

  onTestModuleEnd(module: TestModule): void {
    this.#count.files += 1;
    this.#printFailure(module.relativeModuleId, module.errors());
  }

  #printFailure(name: string, [error]: readonly { readonly message: string }[]): void {
    if (error === undefined) return;
    this.#count.failed += 1;
    process.stdout.write(`FAIL ${name}\n${error.message}\n`);
  }
}
