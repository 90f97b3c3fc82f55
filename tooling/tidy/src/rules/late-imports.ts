import { type Finding, lineAt, type SourceFile } from "../tree.ts";

/** All that a program can import from a package. The command chooses its code at its start. */
const LIBRARY = /^(?:packages\/(?!replication-jobs\/)[^/]+\/src\/|apps\/node\/src\/(?!cli\/|main\.ts$))/;

/** A call, and not a method of that name or its mention in text. Modules of Node.js need no file. */
const LATE_IMPORT = /(?<![.`\w]|async )import\((?!\s*"node:)|\bcreateRequire\(/g;

/** The files that may have one such call. */
const EXCEPTIONS: ReadonlySet<string> = new Set([
  // A static import of an optional package would fail for everyone who lacks it.
  "packages/monitoring/src/find-telemetry.ts",
  "packages/origins/src/s3/sdk.ts",
  // It imports during `open`, and the installed package has that code in memory.
  "packages/database/src/backup/backup-option.ts",
  // The same holds for the code of collections.
  "packages/database/src/handle/database.ts",
  "packages/database/src/client/remote-volume.ts",
  // Only the command decodes files of text.
  "packages/records/src/source-text.ts",
  // It imports at its start, by a call because of a circle.
  "packages/volume-node/src/threads/server/server-main.ts",
  // Only the command loads installed libraries through these. An entry imports them for the library.
  "apps/node/src/loader/command.ts",
  "apps/node/src/loader/loader.ts",
]);

/**
 * The library is loaded whole when it is imported. Later there may be no free file descriptor, or a deploy may have deleted its files, and
 * Node.js remembers a failed `import()` until the process ends.
 */
export function lateImports(files: readonly SourceFile[]): readonly Finding[] {
  return files
    .filter(({ path }) => LIBRARY.test(path))
    .flatMap(({ path, text }) =>
      [...text.matchAll(LATE_IMPORT)].slice(EXCEPTIONS.has(path) ? 1 : 0).map((match) => ({
        path,
        line: lineAt(text, match.index),
        message: "a running program may be unable to load a file: import it statically",
      })),
    );
}
