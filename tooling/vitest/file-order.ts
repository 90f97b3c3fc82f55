/*
 * The order of test files. They share processes, so a file can slow all that follow it in its worker.
 */
import { readFileSync } from "node:fs";
import { BaseSequencer, type TestSpecification } from "vitest/node";

/** Short files that run long. In a fresh clone Vitest knows no durations, and starts with the largest files. */
const LONG = [
  /\/(?:apps\/bench|tooling\/(?:simulator|surface))\/test\//,
  /\/apps\/node\/test\/(?:terms|full-volume|upkeep|log-output|found-members|disk-without-space)\./,
  /\/(?:abstract-suite|laps|moved-terms|versions|without-web-assembly)\.test\./,
];

/** These start thousands of commands. A fork costs least while its worker is still small. */
const FORKING = /\/packages\/dataset-endpoints\/test\//;

/**
 * In the text of files that leave much in the heap, which each later collection walks through. Node.js never unloads a mutant, and the
 * modules of abstract-level's suite keep their databases.
 */
const LEAVES_MUCH = /\bimportMutants?<|"--break"|"abstract-level\/test\//;

/** These detach a buffer. V8 then drops all optimised code that uses typed arrays, and makes slower code from there on. */
const DETACHING = /\/(?:public-calls\/test\/|environment\/test\/arguments\.|node\/test\/bytes\.)/;

/** Runs the files of each project in stages, and the longest of a stage first: begun last, one of them would run on alone. */
export class FileOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (
      (await super.sort(files))
        .map((file) => ({ file, stage: stageOf(file), isLong: isLong(file) }))
        // A worker lives only while the next file is of its project, so projects stay together.
        .toSorted(
          (a, b) =>
            a.file.project.name.localeCompare(b.file.project.name) ||
            a.stage - b.stage ||
            Number(b.isLong) - Number(a.isLong),
        )
        .map(({ file }) => file)
    );
  }
}

function stageOf({ moduleId }: TestSpecification): number {
  if (FORKING.test(moduleId)) return 0;
  if (DETACHING.test(moduleId)) return 3;
  return LEAVES_MUCH.test(readFileSync(moduleId, "utf8")) ? 2 : 1;
}

function isLong({ moduleId }: TestSpecification): boolean {
  return LONG.some((pattern) => pattern.test(moduleId));
}
