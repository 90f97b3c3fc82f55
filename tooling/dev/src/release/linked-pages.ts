/*
 * Makes the links of a package's README work where the package is installed. The project has no public URL to point them to.
 *
 * The package gets a copy of each file that its README links to. Following the links of those copies would put the whole manual into
 * every package, so such a link becomes text that names the file: in the package `holdfast` if that has it, otherwise in the repository.
 */
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join, posix } from "node:path";
import { linksOf, replaceLinks } from "../page-links.ts";
import { ROOT } from "../workspace.ts";
import { packedRootFiles } from "./root-pages.ts";

/** The folder of a package that has the copies, under their paths in the repository. */
export const PAGES_FOLDER = "pages";

/** Writes the README of a package, and the files that it links to, into `target`. `folder` is given from the root. */
export function writeReadme(folder: string, target: string): void {
  const readme = `${folder}/README.md`;
  const linked = linksOf(read(readme)).flatMap(({ path }) => (path === "" ? [] : [resolve(readme, path)]));
  const copied = new Set([readme, ...linked.filter((file) => !isSource(file))]);
  const inHoldfast = new Set(packedRootFiles());
  for (const file of copied) {
    const copy = join(target, placeOf(file));
    mkdirSync(dirname(copy), { recursive: true });
    writeFileSync(copy, file.endsWith(".md") ? relinked(file) : readFileSync(join(ROOT, file)));
  }

  function relinked(page: string): string {
    return replaceLinks(read(page), ({ mark, text, path, anchor }) => {
      if (path === "") return undefined;
      const file = resolve(page, path);
      if (!copied.has(file) && !isSource(file))
        return `${text} (\`${inHoldfast.has(file) ? "holdfast/" : ""}${file}\`)`;
      return `${mark}[${text}](${posix.relative(posix.dirname(placeOf(page)), placeOf(file))}${anchor})`;
    });
  }

  function placeOf(file: string): string {
    return file === readme || isSource(file) ? posix.relative(folder, file) : `${PAGES_FOLDER}/${file}`;
  }

  /** The package has its own sources anyway. */
  function isSource(file: string): boolean {
    return `${file}/`.startsWith(`${folder}/src/`);
  }
}

/** The file that a link names, from the root. A link to a folder means its README, if it has one. */
function resolve(page: string, link: string): string {
  const path = posix.join(posix.dirname(page), link);
  const isFolder = statSync(join(ROOT, path)).isDirectory();
  return isFolder && existsSync(join(ROOT, path, "README.md")) ? posix.join(path, "README.md") : path;
}

function read(file: string): string {
  return readFileSync(join(ROOT, file), "utf8");
}
