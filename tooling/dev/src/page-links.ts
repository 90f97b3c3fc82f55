/*
 * The relative links in the Markdown pages of a package.
 */
import { execFileSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";

/** Code is matched too, so that nothing within it is taken for a link. A link within its own page has an empty path. */
const CODE_OR_LINK =
  /^ *```[^]*?^ *```|`(?:[^`\n]|\n(?!\n))*`|(!?)\[((?:`[^`]*`|[^[\]`])*)\]\((?!\w+:)([^)#\s]*)([^)\s]*)\)/gm;
const FENCED_CODE = /^ *```[^]*?^ *```/gm;

/** A relative link or image. */
export interface Link {
  /** "!" for an image, otherwise empty. */
  readonly mark: string;
  readonly text: string;
  /** Empty for a link within its own page. */
  readonly path: string;
  /** Begins with "#", or is empty. */
  readonly anchor: string;
}

/** Replaces each relative link of a page by what `replace` returns for it. Undefined keeps the link. */
export function replaceLinks(page: string, replace: (link: Link) => string | undefined): string {
  return page.replace(
    CODE_OR_LINK,
    (match, mark: string, text: string, path: string | undefined, anchor: string) =>
      path === undefined ? match : (replace({ mark, text, path, anchor }) ?? match),
  );
}

/** The relative links of a page. */
export function linksOf(page: string): readonly Link[] {
  return [...page.matchAll(CODE_OR_LINK)].flatMap(([, mark = "", text = "", path, anchor = ""]) =>
    path === undefined ? [] : [{ mark, text, path, anchor }],
  );
}

/** The file or folder that a link names. `page` and the result are given from the same folder. */
export function targetOf(page: string, { path }: Link): string {
  return path === "" ? page : posix.join(posix.dirname(page), path).replace(/\/$/, "");
}

/** All files below a folder, without installed dependencies, given from that folder. */
export function filesIn(folder: string): readonly string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    if (!entry.isDirectory()) return [entry.name];
    if (entry.name === "node_modules") return [];
    return filesIn(join(folder, entry.name)).map((file) => `${entry.name}/${file}`);
  });
}

/** The files of a checkout that git has, or does not ignore. */
export function committedFiles(checkout: string): readonly string[] {
  const args = ["ls-files", "-z", "--cached", "--others", "--exclude-standard"];
  return execFileSync("git", args, { cwd: checkout, encoding: "utf8", maxBuffer: Infinity })
    .split("\0")
    .filter((file) => file !== "" && existsSync(join(checkout, file)));
}

/** Describes each link in the pages of a package that leads to no file, folder or heading of that package. */
export function deadLinks(folder: string, files: readonly string[] = filesIn(folder)): readonly string[] {
  const pages = new Map(
    files
      .filter((file) => file.endsWith(".md"))
      .map((page) => [page, readFileSync(join(folder, page), "utf8")]),
  );
  const anchors = new Map([...pages].map(([page, text]) => [page, anchorsOf(text)]));
  const isAlive = (target: string, anchor: string): boolean => {
    if (target.startsWith("..") || !existsSync(join(folder, target))) return false;
    const known = anchors.get(target) ?? anchors.get(posix.join(target, "README.md"));
    return anchor === "" || known === undefined || known.has(anchor);
  };
  return [...pages].flatMap(([page, text]) =>
    linksOf(text)
      .filter((link) => !isAlive(targetOf(page, link), link.anchor))
      .map(({ path, anchor }) => `${page} links to ${path}${anchor}`),
  );
}

/** The anchor that GitHub gives a heading, without its "#". */
export function slugOf(heading: string): string {
  return heading
    .replaceAll(/\]\([^)]*\)|[^\p{L}\p{N}_ -]/gu, "")
    .toLowerCase()
    .replaceAll(" ", "-");
}

/** The anchors that GitHub gives the headings of a page. */
function anchorsOf(page: string): ReadonlySet<string> {
  const anchors = new Set<string>();
  for (const [, heading = ""] of page.replace(FENCED_CODE, "").matchAll(/^#+ (.+)$/gm)) {
    const first = `#${slugOf(heading)}`;
    let anchor = first;
    for (let count = 1; anchors.has(anchor); count += 1) anchor = `${first}-${count}`;
    anchors.add(anchor);
  }
  return anchors;
}
