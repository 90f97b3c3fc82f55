import { type Finding, lineAt, type SourceFile } from "../tree.ts";

const HOME = "packages/environment/src/concurrency/on-abort.ts";

/** Signals are listened to in one place: ten listeners on one signal make Node.js warn, and one signal may go with hundreds of calls. */
export function abortListeners(files: readonly SourceFile[]): readonly Finding[] {
  return files
    .filter(({ path }) => /^(?:packages|apps)\/[^/]+\/src\//.test(path) && path !== HOME)
    .flatMap(({ path, text }) =>
      [...text.matchAll(/addEventListener\(\s*"abort"/g)].map((match) => ({
        path,
        line: lineAt(text, match.index),
        message: "use onAbort of @holdfast/environment",
      })),
    );
}
