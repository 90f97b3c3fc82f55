/*
 * The package `holdfast` has the pages for users, but not the internal pages, sources and tests that some of them link to. Such a link becomes
 * text that names the file.
 *
 * Package managers pack the root's pages from where they stand, and a checkout must not change. So the pages are rewritten in the finished
 * tarball (`mend-tarball.ts`), or in the temporary clone from which a git URL is installed (`build-package.ts`).
 */
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join, posix } from "node:path";
import { filesIn, replaceLinks, targetOf } from "../page-links.ts";
import { readManifest, ROOT } from "../workspace.ts";
import { packedReadme } from "./packed-readme.ts";

/** Package managers pack these without being asked. */
const ALWAYS_PACKED = ["README.md", "LICENSE", "package.json"];

/** Where npm and pnpm build a package from a git URL. They run no script that would tell this case from an installation in a checkout. */
const TEMPORARY_CLONE = /[\\/](?:_cacache[\\/]tmp[\\/]git-clone|tmp[\\/]_tmp_\d+_)\w+[\\/]?$/;

/** True if a package manager has cloned the repository into this folder, and deletes it after packing. */
export function isTemporaryClone(folder: string): boolean {
  return TEMPORARY_CLONE.test(folder);
}

/** The files of the repository that the root's package.json packs, without the build. */
export function packedRootFiles(): readonly string[] {
  const patterns = (readManifest(".").files ?? []).filter((pattern) => pattern !== "dist");
  const files = new Set<string>();
  for (const pattern of [...ALWAYS_PACKED, ...patterns])
    for (const file of matching("", pattern.replace(/^!/, "").split("/")))
      if (pattern.startsWith("!")) files.delete(file);
      else files.add(file);
  return [...files];
}

/** Makes the pages of the repository those of the package, which has these files in `folder`. */
export function rewritePages(folder: string, files: readonly string[]): void {
  const readme = join(folder, "README.md");
  writeFileSync(readme, packedReadme(readFileSync(readme, "utf8")));
  unlinkUnpacked(folder, files);
}

/** Rewrites the pages among `files`, which are given from `folder`, so that they link to nothing but these files and their folders. */
export function unlinkUnpacked(folder: string, files: readonly string[]): void {
  const places = new Set([".", ...files]);
  // The set grows while it is gone through.
  for (const place of places) places.add(posix.dirname(place));
  for (const page of files.filter((file) => file.endsWith(".md"))) {
    const text = replaceLinks(readFileSync(join(folder, page), "utf8"), (link) => {
      const target = targetOf(page, link);
      if (places.has(target)) return undefined;
      const [, name] = /^`([^`]+?)\/?`$/.exec(link.text) ?? [];
      const isOwnName = link.text === target || (name !== undefined && `/${target}`.endsWith(`/${name}`));
      return isOwnName ? `\`${target}\`` : `${link.text} (\`${target}\`)`;
    });
    writeFileSync(join(folder, page), text);
  }
}

/** The files at or below the paths that begin with `path` and go on with these parts. A part may have `*` and `{a,b}`. */
function matching(path: string, [part, ...rest]: readonly string[]): readonly string[] {
  const place = join(ROOT, path);
  if (!existsSync(place)) return [];
  if (!statSync(place).isDirectory()) return part === undefined ? [path] : [];
  if (part === undefined) return filesIn(place).map((file) => `${path}/${file}`);
  const source = part
    .replaceAll(".", String.raw`\.`)
    .replaceAll("*", ".*")
    .replaceAll(/\{(.*?)\}/g, (_, choices: string) => `(?:${choices.replaceAll(",", "|")})`);
  const pattern = new RegExp(`^${source}$`);
  return readdirSync(place)
    .filter((name) => pattern.test(name))
    .flatMap((name) => matching(posix.join(path, name), rest));
}
