import { posix } from "node:path";
import type { Finding, SourceFile } from "../tree.ts";

const MANIFEST = /^(?:(?:packages|apps|tooling)\/[^/]+|examples)\/package\.json$/;

/** Their tests run in `npm run faults`, and not in `npm test`. */
const WITHOUT_SHORT_TESTS: ReadonlySet<string> = new Set(["tooling/clusters", "tooling/real-faults"]);

/** Turbo silently skips a package that lacks the script of a task, so `npm run check` would pass without it. */
export function tasks(files: readonly SourceFile[]): readonly Finding[] {
  return files
    .filter(({ path }) => MANIFEST.test(path))
    .flatMap(({ path, text }) => {
      const folder = posix.dirname(path);
      const has = (pattern: RegExp): boolean =>
        files.some((file) => file.path.startsWith(`${folder}/`) && pattern.test(file.path));
      const names = [
        ...(has(/\.[cm]?[jt]s$/) ? ["lint"] : []),
        ...(has(/(?<!\.long)\.test\.ts$/) && !WITHOUT_SHORT_TESTS.has(folder) ? ["test:short"] : []),
      ];
      const { scripts = {} } = JSON.parse(text) as { readonly scripts?: Readonly<Record<string, string>> };
      const runner = `node ${posix.relative(folder, ".")}/tooling/dev/task.mjs`;
      return names
        .filter((name) => scripts[name] !== `${runner} ${name}`)
        .map((name) => ({ path, line: 0, message: `lacks the script "${name}": "${runner} ${name}"` }));
    });
}
