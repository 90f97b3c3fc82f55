/*
 * Builds the package that people install from a git URL or from `npm run tarballs`: the whole of Holdfast in `dist` at the root.
 *
 * npm and pnpm start it as the root's `prepare` script. npm has then installed what the root package.json names and knows nothing of the workspace, so the
 * workspace's packages are linked for as long as the compiler runs.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, rmSync, symlinkSync, unlinkSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { writePackageTypes } from "./copy-types.ts";
import { writePackageCode } from "./module/bundle.ts";
import { isTemporaryClone, packedRootFiles, rewritePages } from "./release/root-pages.ts";
import { installedFolders, ROOT } from "./workspace.ts";

const MAIN_PACKAGE = join("apps", "node");
const LEVEL_PACKAGE = join("packages", "level");
const DIST = join(ROOT, "dist");
const MODULES = join(ROOT, "node_modules");

const isLinkedByPnpm = existsSync(join(ROOT, MAIN_PACKAGE, "node_modules"));
const links = isLinkedByPnpm ? [] : linkWorkspace();
try {
  const compiler = join(MODULES, "typescript", "bin", "tsc");
  // Users wait for this build. `npm test` checks the types, which takes as long again.
  const flags = ["-b", "--noCheck", "--stopBuildOnErrors"];
  const { status, error } = spawnSync(process.execPath, [compiler, ...flags, MAIN_PACKAGE, LEVEL_PACKAGE], {
    cwd: ROOT,
    stdio: "inherit",
  });
  if (error !== undefined) throw error;
  if (status !== 0) throw new Error("the compiler refused its sources, see above");
  rmSync(DIST, { recursive: true, force: true });
  writePackageTypes(DIST);
  const command = await writePackageCode(DIST);
  execFileSync(process.execPath, [command, "man", join(DIST, "man", "man1")], {
    env: { ...process.env, HOLDFAST_BYTECODE: "off" },
  });
  if (isTemporaryClone(ROOT)) rewritePages(ROOT, packedRootFiles());
} catch (error) {
  console.error(`holdfast could not be built: ${error instanceof Error ? error.message : String(error)}`);
  process.exitCode = 1;
} finally {
  // npm would read their package.json files, and does not understand them.
  for (const link of links) unlinkSync(link);
}

/** Makes the workspace's packages importable from everywhere below the root. */
function linkWorkspace(): readonly string[] {
  return [...installedFolders()].map(([name, folder]) => {
    const link = join(MODULES, name);
    mkdirSync(dirname(link), { recursive: true });
    rmSync(link, { force: true });
    symlinkSync(relative(dirname(link), join(ROOT, folder)), link, "junction");
    return link;
  });
}
