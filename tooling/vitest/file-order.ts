/*
 * The order of test files. They share processes, so a file can slow all that follow it in its worker.
 */
import { readFileSync } from "node:fs";
import { BaseSequencer, type TestSpecification } from "vitest/node";

/**
 * Files that take long in one of the two commands, in the order of their starts. In a fresh clone Vitest knows no durations, and would start with the largest files.
 * Files that mostly wait alternate with files that compute: five that wait at once leave a processor idle.
 */
const SLOW = [
  "apps/node/test/open/server-thread",
  "apps/bench/test/suites",
  "apps/node/test/open/sizes",
  "apps/node/test/volume/full-volume",
  "apps/node/test/volume/fencing/terms",
  "tooling/surface/test/released",
  "apps/node/test/open/queue/full",
  "apps/node/test/cli/replicate/restoring",
  "apps/node/test/open/queue/faults",
  "apps/node/test/volume/formats/earlier-formats",
  "apps/node/test/remote/coming-back",
  "apps/node/test/open/limits",
  "apps/node/test/volume/repairing/ruined-volume",
  "apps/node/test/cli/commands/lock-children",
  "apps/node/test/open/crowds",
  "apps/node/test/volume/formats/released-data",
  "apps/node/test/access/resting-scans",
  "apps/node/test/volume/repairing/damaged-journal",
  "apps/node/test/open/outcomes",
  "apps/node/test/open/releases",
  "apps/node/test/remote/scans",
  "apps/node/test/open/other-systems",
  "apps/node/test/open/test-runners",
  "apps/node/test/cli/replicate/backup",
  "apps/node/test/cli/commands/upkeep",
  "tooling/examples/test/applications",
  "apps/node/test/cli/import/import-export",
  "apps/node/test/access/found-members",
  "apps/node/test/volume/without-web-assembly",
  "apps/node/test/cli/output/log-output",
  "tooling/examples/test/packed",
  "apps/node/test/cli/replicate/volume-objects",
  "apps/node/test/volume/disk-without-space",
  "tooling/simulator/test/scenarios",
  "tooling/simulator/test/seeds",
  "tooling/simulator/test/shrink",
  "tooling/fuzz/test/versions",
  "packages/level/test/abstract-suite",
  "packages/quorum/test/laps",
  "tooling/simulator/test/broken-rules",
  "tooling/simulator/test/command",
];

/** These start thousands of commands. A fork costs least while its worker is still small. */
const FORKING = /\/packages\/dataset-endpoints\/test\//;

/**
 * In the text of files that leave much in the heap, which each later collection walks through. Node.js never unloads a mutant, and the
 * modules of abstract-level's suite keep their databases.
 */
const LEAVES_MUCH = /\bimportMutants?<|"--break"|"abstract-level\/test\//;

/** These detach a buffer. V8 then drops all optimised code that uses typed arrays, and makes slower code from there on. */
const DETACHING = /\/(?:public-calls\/test\/|environment\/test\/arguments\.|node\/test\/volume\/bytes\.)/;

/** Runs the files of each project in stages, and the longest of a stage first: begun last, one of them would run on alone. */
export class FileOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (
      (await super.sort(files))
        .map((file) => ({ file, stage: stageOf(file), place: placeOf(file) }))
        // A worker lives only while the next file is of its project, so projects stay together.
        .toSorted(
          (a, b) =>
            a.file.project.name.localeCompare(b.file.project.name) || a.stage - b.stage || a.place - b.place,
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

function placeOf({ moduleId }: TestSpecification): number {
  const index = SLOW.findIndex((name) =>
    moduleId.replace(".long.test.", ".test.").endsWith(`/${name}.test.ts`),
  );
  return index < 0 ? SLOW.length : index;
}
