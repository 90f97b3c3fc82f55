/*
 * Bundles what programs import. Node.js takes several times as long to load the compiler's files one by one.
 *
 * The code is not minified and keeps its names, so stack traces stay readable. Code that the sources load on demand stays in chunks of its own.
 */
import { join } from "node:path";
import { build } from "rolldown";
import { installedFolders, isDependency, ROOT } from "./workspace.ts";

const ENTRIES = {
  index: "apps/node/dist/index.js",
  level: "packages/level/dist/index.js",
  "express-rate-limit": "apps/node/dist/adapters/express-rate-limit.js",
  "express-session": "apps/node/dist/adapters/express-session.js",
  // start-worker.ts looks for it beside its own chunk.
  "thread-main": "apps/node/dist/merges/thread-main.js",
};

/** A path, or a helper that the bundler adds. */
const OWN_FILE = /^(?:[./]|@oxc-project\/runtime\/)/;

/** Writes `index.js`, `level.js` and their chunks. @throws Error for an import that would not work where it is installed. */
export async function bundleModule(target: string): Promise<void> {
  const folders = installedFolders();
  await build({
    input: Object.fromEntries(Object.entries(ENTRIES).map(([name, path]) => [name, join(ROOT, path)])),
    cwd: ROOT,
    platform: "node",
    external(specifier, importer) {
      if (OWN_FILE.test(specifier) || folders.has(specifier)) return false;
      if (isDependency(specifier)) return true;
      throw new Error(`${importer} imports ${specifier}, which the package.json at the root does not name`);
    },
    // An error takes its name from its class.
    output: { dir: target, comments: false, keepNames: true, minifyInternalExports: false },
  });
}
