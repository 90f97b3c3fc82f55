/* The sidebar repeats the tables of contents, so a new page needs no entry here. */
import { linksOf, targetOf } from "@holdfast/dev/pages";
import { addressOf, readPage, referenceAddressOf, REFERENCED } from "./pages.ts";

interface Group {
  readonly text: string;
  readonly collapsed: boolean;
  readonly items: readonly { readonly text: string; readonly link: string }[];
}

const CONTENTS = "docs/README.md";

/** One group for each heading of the manual's contents. A page stands in the first group that names it. */
export function sidebar(): readonly Group[] {
  const listed = new Set([CONTENTS]);
  const sections = readPage(CONTENTS).split(/^## /m).slice(1);
  const groups = sections.map((section, index) => {
    const named = pagesNamedIn(section, CONTENTS).flatMap((page) => [page, ...chaptersOf(page)]);
    const pages = [...new Set(named)].filter((page) => !listed.has(page));
    for (const page of pages) listed.add(page);
    const items = pages.map((page) => ({ text: titleOf(readPage(page)), link: addressOf(page) }));
    return { text: titleOf(section), collapsed: index > 0, items };
  });
  const references = REFERENCED.map((folder) => ({ text: folder, link: referenceAddressOf(folder) }));
  return [...groups, { text: "References of the packages", collapsed: true, items: references }];
}

/** The README of a folder of the manual lists the pages of that folder. */
function chaptersOf(page: string): readonly string[] {
  const folder = /^docs\/.+\/(?=README\.md$)/.exec(page)?.[0];
  if (folder === undefined) return [];
  return pagesNamedIn(readPage(page), page).filter((chapter) => chapter.startsWith(folder));
}

function pagesNamedIn(text: string, page: string): readonly string[] {
  return linksOf(text)
    .map((link) => targetOf(page, link))
    .filter((target) => target.endsWith(".md"));
}

function titleOf(text: string): string {
  return text.slice(0, text.indexOf("\n")).replaceAll(/^# |`/g, "");
}
