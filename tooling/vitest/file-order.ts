/*
 * The order of test files. They share processes, so a file can slow all that follow it in its worker. With these stages the
 * simulated tests take 6 % less processor time.
 */
import { readFileSync } from "node:fs";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { recordedSeconds } from "./slow-files.ts";

/** These start thousands of commands. A fork costs least while its worker is still small. */
const FORKING = /\/packages\/dataset-endpoints\/test\//;

/**
 * In the text of files that leave much in the heap, which each later collection walks through. Node.js never unloads a mutant, and the
 * modules of abstract-level's suite keep their databases.
 */
const LEAVES_MUCH = /\bimportMutants?<|"--break"|"abstract-level\/test\//;

/** These detach a buffer. V8 then drops all optimised code that uses typed arrays, and makes slower code from there on. */
const DETACHING = /\/(?:public-calls\/test\/|environment\/test\/arguments\.|volume-node\/test\/bytes\.)/;

/** In a late stage, a file that takes this long would end alone, while the other workers idle. */
const NEVER_LATE_SECONDS = 30;

/** Runs the files of each project in stages. A stage begins with its slowest files, and continues in Vitest's order. */
export class FileOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files.filter(mayHaveChosenTests)))
      .map((file) => ({ file, stage: stageOf(file), seconds: recordedSeconds(file) }))
      // A worker lives only while the next file is of its project, so projects stay together.
      .toSorted(
        (a, b) =>
          a.file.project.name.localeCompare(b.file.project.name) ||
          a.stage - b.stage ||
          b.seconds - a.seconds,
      )
      .map(({ file }) => file);
  }
}

/** A run of the long tests would load the other files only to skip all their tests. A test file names its tags itself. */
function mayHaveChosenTests({ moduleId, project }: TestSpecification): boolean {
  const [filter] = project.vitest.config.tagsFilter ?? [];
  if (filter !== "long" || moduleId.endsWith(".long.test.ts")) return true;
  return /\btags\b/.test(readFileSync(moduleId, "utf8"));
}

function stageOf(file: TestSpecification): number {
  const { moduleId } = file;
  if (FORKING.test(moduleId)) return 0;
  if (recordedSeconds(file) >= NEVER_LATE_SECONDS) return 1;
  if (DETACHING.test(moduleId)) return 3;
  return LEAVES_MUCH.test(readFileSync(moduleId, "utf8")) ? 2 : 1;
}
