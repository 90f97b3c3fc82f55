/* Copies the repository's pages for VitePress. A README becomes the index of its folder, and a link to a source file becomes its path. */
import { appendFileSync, cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { committedFiles, replaceLinks, targetOf } from "@holdfast/dev/pages";
import { packageReferenceOf } from "@holdfast/surface";
import { ROOT, SOURCES } from "./places.ts";

/** The packages that stand alone. Only the site has their references. */
export const REFERENCED: readonly string[] = [
  "quorum",
  "net-reliable",
  "lock-server",
  "lock-client",
  "alloc-extent",
  "compaction",
  "replication",
  "wire-format",
];

/** The address of a package's reference. */
export function referenceAddressOf(folder: string): string {
  return `/packages/${folder}/reference.md`;
}

/** Writes the pages and their pictures into {@link SOURCES}. */
export function copyPages(): void {
  const pages = new Set(committedFiles(ROOT).filter(isShown));
  for (const page of pages) {
    const text = replaceLinks(readPage(page), (link) => {
      const target = targetOf(page, link);
      if (link.mark === "!") {
        cpSync(join(ROOT, target), join(SOURCES, target));
        return undefined;
      }
      const linked = [target, `${target}/README.md`].find((path) => pages.has(path));
      if (linked === undefined) return `${link.text} (\`${target}\`)`;
      return `[${link.text}](${addressOf(linked)}${link.anchor})`;
    });
    const copy = join(SOURCES, addressOf(page));
    mkdirSync(dirname(copy), { recursive: true });
    writeFileSync(copy, text);
  }
  for (const folder of REFERENCED) {
    const [address, readme] = [referenceAddressOf(folder), addressOf(`packages/${folder}/README.md`)];
    const text = packageReferenceOf(ROOT, folder).replace("(README.md)", `(${readme})`);
    writeFileSync(join(SOURCES, address), text);
    appendFileSync(
      join(SOURCES, readme),
      `\n## Reference\n\n[The reference](${address}) has each export with its type.\n`,
    );
  }
}

/** How VitePress names a page, which is given from the repository's root. */
export function addressOf(page: string): string {
  return `/${page.replace(/README\.md$/, "index.md")}`;
}

/** The text of a page in the repository. */
export function readPage(page: string): string {
  return readFileSync(join(ROOT, page), "utf8");
}

function isShown(path: string): boolean {
  return path.endsWith(".md") && !/^\.|\/test\/|^packages\/.*CHANGELOG/.test(path);
}
