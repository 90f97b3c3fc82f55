/*
 * Puts the results into the pages. A page marks the place of a table with `<!-- figures: RUN PATTERN -->` and `<!-- end -->`. The pattern
 * is optional, and chooses rows by their names.
 */
import { readFileSync } from "node:fs";
import { chart } from "./chart.ts";
import { headlines, tableOfRun } from "./tables.ts";

const ROOT = new URL("../../../../", import.meta.url);
const PAGES = ["README.md", "apps/bench/README.md"];
const CHART = "docs/pictures/rates.svg";
const PLACE = /(<!-- figures: (\w+) ?(.*?) -->\n)[^]*?(?=<!-- end -->)/g;

/** Each file that shows results, with the text that it should have. */
export function pagesWithFigures(): readonly (readonly [file: URL, text: string])[] {
  const pages = PAGES.map((page) => new URL(page, ROOT));
  return [
    ...pages.map((page) => [page, withFigures(readFileSync(page, "utf8"))] as const),
    [new URL(CHART, ROOT), chart()],
  ];
}

/** A page with its tables written anew. */
export function withFigures(page: string): string {
  return page.replace(
    PLACE,
    (_, mark: string, run: string, pattern: string) =>
      `${mark}\n${run === "headlines" ? headlines() : tableOfRun(run, new RegExp(pattern))}\n\n`,
  );
}
