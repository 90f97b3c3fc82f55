import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

const PAGE_LINK = /\]\((?!\w+:)([^)#\s]+\.md)[)#]/g;

/** Follows all links between the pages of an installed package, from its README. @throws Error for a page that is missing. */
export function checkInstalledPages(folder: string): void {
  // The set grows while it is gone through.
  const pages = new Set(["README.md"]);
  for (const page of pages)
    for (const [, link = ""] of readFileSync(join(folder, page), "utf8").matchAll(PAGE_LINK)) {
      const target = join(dirname(page), link);
      if (!existsSync(join(folder, target)))
        throw new Error(`${page} links to ${target}, which was not installed`);
      pages.add(target);
    }
}
