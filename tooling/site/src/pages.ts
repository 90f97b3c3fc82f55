/* Copies the repository's pages for VitePress. A README becomes the index of its folder, and a link to a source file becomes its path. */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { committedFiles, replaceLinks, targetOf } from "@holdfast/dev/pages";
import { ROOT, SOURCES } from "./places.ts";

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
