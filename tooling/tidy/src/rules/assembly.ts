/* The app assembles packages, and no package knows of it. */
import { type Finding, lineAt, type SourceFile, withoutComments } from "../tree.ts";

const PRIVATE_PACKAGES = [
  "adapters",
  "backup",
  "database",
  "fences",
  "http",
  "memory-budget",
  "mistakes",
  "monitoring",
  "records",
  "replication-jobs",
  "text",
  "volume-node",
];

/** The sources of the app, and of the packages that only its bundle contains. */
export const ASSEMBLY: readonly string[] = [
  "apps/node/src/",
  ...PRIVATE_PACKAGES.map((name) => `packages/${name}/src/`),
];

const APP_IMPORT = /\b(?:from|import)[\s(]+"(?:holdfast["/]|(?:\.\.\/)+apps\/)/g;

/** No source of a package imports the app, by its name or by a path. */
export function appImports(files: readonly SourceFile[]): readonly Finding[] {
  return files
    .filter(({ path }) => /^packages\/[^/]+\/src\/.*\.ts$/.test(path))
    .flatMap(({ path, text }) =>
      [...withoutComments(text).matchAll(APP_IMPORT)].map(({ index }) => ({
        path,
        line: lineAt(text, index),
        message: "imports the app: import the package that declares the name",
      })),
    );
}

const FACADE_IMPORT =
  /^import [^;]*?\b(portOf|Dataset)\b[^;]*? from "@holdfast\/(?:datasets|item-store)[/"]/gm;

/** `open` stands on the ports of datasets, beside the facade that `openVolume` returns, and does not reach through it. */
export function facadeImports(files: readonly SourceFile[]): readonly Finding[] {
  return files
    .filter(({ path }) => path.startsWith("packages/database/src/"))
    .flatMap(({ path, text }) =>
      [...text.matchAll(FACADE_IMPORT)].map(({ 1: name, index }) => ({
        path,
        line: lineAt(text, index),
        message: `imports ${name}: use the DatasetPort`,
      })),
    );
}
