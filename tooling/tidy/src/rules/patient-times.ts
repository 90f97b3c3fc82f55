import { type Finding, lineAt, type SourceFile } from "../tree.ts";

/** The bench, the examples and the real faults keep the defaults, so they are not among these. */
const TEST = /^(?:apps\/node|packages\/[^/]+|tooling\/status-page)\/test\/.*\.ts$/;

/** These give the times to the others. */
const HELPERS: ReadonlySet<string> = new Set([
  "packages/database/test/stage.ts",
  "packages/level/test/rig.ts",
  "packages/volume-node/test/patient-volume.ts",
]);

const RAW_IMPORT = /^import \{(?:[^}]*,)?\s*(open|openVolume|HoldfastLevel)\b[^}]*\} from "(?!node:)/gm;

const DECLARATION = /^useDefaultTimes\(\);|^\/\/ Without patient times: \S/m;

/** With the default times, the verdict of a test depends on the load of the machine. A file that bypasses the patient helpers says so. */
export function patientTimes(files: readonly SourceFile[]): readonly Finding[] {
  return files
    .filter(({ path, text }) => TEST.test(path) && !HELPERS.has(path) && !DECLARATION.test(text))
    .flatMap(({ path, text }) =>
      [...text.matchAll(RAW_IMPORT)].map((match) => ({
        path,
        line: lineAt(text, match.index),
        message: `${match[1]} has the default times: use a patient helper, call useDefaultTimes(), or write "// Without patient times: REASON"`,
      })),
    );
}
