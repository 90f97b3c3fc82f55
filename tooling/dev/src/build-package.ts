/*
 * Builds the package that people install from a git URL or from `npm run pack`: the whole of Holdfast in `dist` at the root.
 *
 * npm and pnpm run it as the root's `prepare` script. npm has then installed what the root package.json names and knows nothing of the workspace, so the
 * workspace's packages are linked for as long as the compiler runs.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, rmSync, symlinkSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { bundleCommand } from "./command/bundle.ts";
import { writePlainPackage } from "./plain-package.ts";
import { ROOT, workspacePackages } from "./workspace.ts";

const MAIN_PACKAGE = join("apps", "node");
const LEVEL_PACKAGE = join("packages", "level");
const MODULES = join(ROOT, "node_modules");

const isLinkedByPnpm = existsSync(join(ROOT, MAIN_PACKAGE, "node_modules"));
const links = isLinkedByPnpm ? [] : linkWorkspace();
try {
  const compiler = join(MODULES, "typescript", "bin", "tsc");
  const { status, error } = spawnSync(process.execPath, [compiler, "-b", MAIN_PACKAGE, LEVEL_PACKAGE], {
    cwd: ROOT,
    stdio: "inherit",
  });
  if (error !== undefined) throw error;
  if (status !== 0) throw new Error("the compiler refused its sources, see above");
  writePlainPackage({
    mainFolder: MAIN_PACKAGE,
    entries: ["index.js", "index.d.ts", "../level/index.js", "../level/index.d.ts", "main.js"],
    target: join(ROOT, "dist"),
  });
  const command = await bundleCommand({
    target: join(ROOT, "dist", "command"),
    // From packages/member/dist/index.js to ../member/index.js.
    placeOf: (module) => relative(ROOT, module).replace(/^[^/]+\/([^/]+)\/dist\//, "../$1/"),
  });
  execFileSync(process.execPath, [command, "man", join(ROOT, "dist", "man", "man1")]);
} catch (error) {
  console.error(`holdfast could not be built: ${error instanceof Error ? error.message : String(error)}`);
  process.exitCode = 1;
} finally {
  // npm would read their package.json files, and does not understand them.
  for (const link of links) rmSync(link);
}

/** Makes the workspace's packages importable from everywhere below the root. */
function linkWorkspace(): readonly string[] {
  return [...workspacePackages(), ["holdfast", MAIN_PACKAGE] as const].map(([name, folder]) => {
    const link = join(MODULES, name);
    mkdirSync(dirname(link), { recursive: true });
    rmSync(link, { force: true });
    symlinkSync(relative(dirname(link), join(ROOT, folder)), link, "junction");
    return link;
  });
}
