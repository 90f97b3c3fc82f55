import { posix } from "node:path";
import type { Plugin } from "vitest/config";

const SOURCE = /^(.*\/(?:apps|packages|tooling)\/[^/]+)\/src\/(.+)\.ts$/;

/** The compiler's output in the packages of the workspace. */
export const COMPILED: RegExp = /\/(?:apps|packages|tooling)\/[^/]+\/dist\//;

/** Gives a test that imports `src/a.ts` the compiled `dist/a.js`. `tsc -b` must have run since the last edit. */
export const compiledSources: Plugin = {
  name: "compiled-sources",
  enforce: "pre",
  resolveId(specifier, importer) {
    if (importer === undefined || !specifier.startsWith(".")) return undefined;
    // Vite writes "/" on each system.
    const path = posix.join(posix.dirname(importer), specifier);
    return SOURCE.test(path) ? path.replace(SOURCE, "$1/dist/$2.js") : undefined;
  },
};
