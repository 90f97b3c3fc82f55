import { BaseSequencer, type TestSpecification } from "vitest/node";

/** Short files that run long. In a fresh clone Vitest knows no durations, and starts with the largest files. */
const LONG = [
  /\/(?:apps\/bench|tooling\/(?:simulator|status-page|surface))\/test\//,
  /\/apps\/node\/test\/(?:terms|full-volume|upkeep|log-output|found-members|disk-without-space)\./,
  /\/(?:abstract-suite|laps|moved-terms|versions|without-web-assembly)\.test\./,
];

/** These start thousands of commands. A fork costs least while its worker is still small. */
const FORKING = /\/packages\/dataset-endpoints\/test\//;

/** Starts the longest files of each project first: begun last, one of them would run on alone. */
export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    // A worker lives only while the next file is of its project, so projects stay together.
    return (await super.sort(files)).toSorted(
      (a, b) =>
        a.project.name.localeCompare(b.project.name) ||
        Number(FORKING.test(b.moduleId)) - Number(FORKING.test(a.moduleId)) ||
        Number(isLong(b)) - Number(isLong(a)),
    );
  }
}

function isLong({ moduleId }: TestSpecification): boolean {
  return LONG.some((pattern) => pattern.test(moduleId));
}
