/* The configuration of VitePress: its default theme and its local search. */
import { slugOf } from "@holdfast/dev/pages";
import { SITE } from "./places.ts";
import { sidebar } from "./sidebar.ts";

const searchOptions = {
  combineWith: "AND",
  // VitePress sends this function's text to the browser, so it can name nothing outside itself.
  boostDocument: (address: string): number => {
    if (address.includes("/docs/guide/")) return 3;
    return /\/docs\/(?!internals\/)/.test(address) ? 1 : 0.2;
  },
};

export const config: object = {
  title: "Holdfast",
  description: "An embedded key-value database that several Node.js processes open at once.",
  outDir: SITE,
  // Otherwise each page carries a copy of the sidebar's data.
  metaChunk: true,
  // The pages are written for GitHub's Markdown: its anchors, and braces that are text.
  markdown: { anchor: { slugify: slugOf }, attrs: { disable: true } },
  // The index of the search is one large file, which a browser loads at the first search.
  vite: { build: { chunkSizeWarningLimit: 4096 } },
  themeConfig: {
    nav: [
      { text: "Guide", link: "/docs/guide/" },
      { text: "Reference", link: "/docs/reference/api" },
      { text: "All pages", link: "/docs/" },
    ],
    sidebar: sidebar(),
    outline: [2, 3],
    search: { provider: "local", options: { miniSearch: { searchOptions } } },
  },
};
