/* The migrations and the builds of indexes that are not finished. */
import { isProblem, type Overview, workText } from "@holdfast/monitoring";
import { type Markup, markup } from "./markup.ts";
import { bar, list } from "./pictures.ts";

/** Each with its progress, and with the remedy if it has stopped. */
export function workSection({ work = [] }: Pick<Overview, "work">): Markup | undefined {
  if (work.length === 0) return undefined;
  const rows = work.map((each) => {
    const share = each.doneCount / (each.totalCount ?? Infinity);
    return markup`<li><p>${workText(each)}</p>${bar([isProblem(each) ? "orange" : "blue", share])}</li>`;
  });
  return list(rows, { of: "migrations and builds" });
}
