/* The configuration of VitePress: its default theme and its local search. */
import { slugOf } from "@holdfast/dev/pages";
import { SITE } from "./places.ts";
import { sidebar } from "./sidebar.ts";

// VitePress sends the text of these functions to the browser, so they can name nothing outside themselves.
const options = {
  // An error's code is one word. Its parts would match nearly every page.
  tokenize: (text: string): string[] => text.match(/[\p{L}\p{N}_]+/gu) ?? [],
};
const searchOptions = {
  // Codes share a long prefix, so a tolerance of several letters would find other codes.
  maxFuzzy: 1,
  combineWith: "AND",
  boostDocument: (address: string, word: string): number => {
    if (word.startsWith("err_") && address.includes("/reference/errors")) return 5;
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
  markdown: { anchor: { slugify: slugOf }, attrs: { disable: true }, config: frameIndentedCode },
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
    search: { provider: "local", options: { miniSearch: { options, searchOptions } } },
  },
};

/** The theme styles only fenced code. An indented block would be wider than a phone. */
function frameIndentedCode({
  renderer,
}: {
  readonly renderer: { readonly rules: Record<string, unknown> };
}): void {
  renderer.rules["code_block"] = renderer.rules["fence"];
}
