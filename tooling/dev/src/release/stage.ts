/*
 * The `prepack` script of each published package. It fills the package's `publishConfig.directory`, which pnpm then packs or publishes.
 *
 * `holdfast` gets the files of the root's tarball, so a git URL, the tarball and a registry give one product.
 */
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join, relative } from "node:path";
import { pathToFileURL } from "node:url";
import { type PackageManifest, readManifest, ROOT, tarballOf } from "../workspace.ts";
import { PAGES_FOLDER, writeReadme } from "./linked-pages.ts";

const COMPILED_ENDING = /\.(?:js|d\.ts)(?:\.map)?$/;
const PAGES = [PAGES_FOLDER, "CHANGELOG.md"];
const UNPUBLISHED_FIELDS = { scripts: undefined, devDependencies: undefined, publishConfig: undefined };

const folder = relative(ROOT, process.cwd());
const manifest = readManifest(folder);
if (manifest.publishConfig === undefined) throw new Error(`${folder} has no publishConfig.directory`);
const target = join(ROOT, folder, manifest.publishConfig.directory);

await checkBuild();
rmSync(target, { recursive: true, force: true });
mkdirSync(target, { recursive: true });
if (manifest.name === "holdfast") stageBundle();
else if (manifest.name === "@holdfast/level") stageAlias("holdfast/level");
else stagePackage();

function stageBundle(): void {
  // Packed anew, because a tarball with this version may be of other sources.
  execFileSync("pnpm", ["pack", "--pack-destination", "tarballs"], { cwd: ROOT });
  execFileSync("tar", ["-xzf", tarballOf(manifest), "--strip-components=1", "-C", target]);
  const packed = JSON.parse(readFileSync(join(target, "package.json"), "utf8")) as PackageManifest;
  // The root is private so that nobody publishes it by hand.
  writeManifest({ ...packed, private: undefined });
}

function stagePackage(): void {
  const source = join(ROOT, folder);
  cpSync(join(source, "src"), join(target, "src"), { recursive: true });
  cpSync(join(source, "dist"), join(target, "dist"), { recursive: true, filter: isCurrentOutput });
  stagePages();
  writeManifest({ ...manifest, ...UNPUBLISHED_FIELDS, files: ["dist", "src", ...PAGES] });
}

/** Publishes another name for an entry of the bundle. A copy of its code would share neither the order of calls nor the classes of errors. */
function stageAlias(entry: string): void {
  mkdirSync(join(target, "dist"));
  for (const file of ["index.js", "index.d.ts"])
    writeFileSync(join(target, "dist", file), `export * from "${entry}";\n`);
  stagePages();
  writeManifest({ ...manifest, ...UNPUBLISHED_FIELDS, files: ["dist", ...PAGES] });
}

function stagePages(): void {
  const source = join(ROOT, folder);
  if (existsSync(join(source, "CHANGELOG.md")))
    cpSync(join(source, "CHANGELOG.md"), join(target, "CHANGELOG.md"));
  writeReadme(folder, target);
}

/** A build from before `npm run version-packages` would call itself by the former version. */
async function checkBuild(): Promise<void> {
  const stamp = pathToFileURL(join(ROOT, "packages/volume/dist/release.js"));
  const { RELEASE } = (await import(stamp.href)) as { readonly RELEASE: string };
  const { version } = readManifest("apps/node");
  if (RELEASE !== version)
    throw new Error(`the build is of ${RELEASE}, not ${version}: publish with \`npm run release\``);
}

/** The compiler leaves its state in `dist`, and the output of sources that have been moved or deleted. */
function isCurrentOutput(path: string): boolean {
  if (basename(path).startsWith(".tsbuildinfo")) return false;
  const output = relative(join(ROOT, folder, "dist"), path);
  return (
    !COMPILED_ENDING.test(output) ||
    existsSync(join(ROOT, folder, "src", output.replace(COMPILED_ENDING, ".ts")))
  );
}

function writeManifest(fields: Readonly<Record<string, unknown>>): void {
  writeFileSync(join(target, "package.json"), `${JSON.stringify(fields, undefined, 2)}\n`);
}
