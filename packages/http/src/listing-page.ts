/* A listing as a page for people. Every foreign text passes `escaped`. */
import { createHash } from "node:crypto";
import { visible } from "@holdfast/environment";
import { formatSize } from "@holdfast/text";

/** A link; without `href` it is plain text. */
export interface Link {
  readonly text: string;
  readonly href: string | undefined;
}

/** A store, a folder or an object. */
export interface Row extends Link {
  readonly object?: { readonly size: number; readonly filledBytes: number; readonly modifiedMs: number };
}

/** One page of a listing. */
export interface ListingPage {
  readonly title: string;
  /** The enclosing listings, outermost first. */
  readonly parents: readonly Link[];
  readonly rows: readonly Row[];
  readonly previousHref?: string | undefined;
  readonly nextHref?: string | undefined;
  /** True if a cache had to list without its origin. */
  readonly isPartial?: boolean | undefined;
}

/** A character that has no shape or looks like a space, and a space that does not stand alone between other characters. */
const UNSEEN = /((?! )[\p{Cc}\p{Cf}\p{Cs}\p{Z}\p{Default_Ignorable_Code_Point}\u2800]|(?<=^| ) | $)/u;

const STYLE = `
:root { color-scheme: light dark; font: 1rem/1.5 system-ui, sans-serif }
body { max-width: 60rem; margin: 1.5rem auto; padding: 0 1rem }
h1 { font-size: 1.5rem }
h1, nav, tbody th { overflow-wrap: anywhere }
table { width: 100%; border-collapse: collapse; font-variant-numeric: tabular-nums }
th, td { padding: .4rem .5rem; border-bottom: 1px solid #8886; text-align: right }
th:first-child { padding-left: 0; text-align: left }
tbody th { font-weight: normal; white-space: pre-wrap }
data { white-space: nowrap }
@media (min-width: 36rem) { time, thead { white-space: nowrap } }
`;

/** The headers of such a page: it may use its own style and nothing else. */
export const PAGE_HEADERS: Readonly<Record<string, string>> = {
  "Content-Type": "text/html; charset=utf-8",
  "Content-Security-Policy": `default-src 'none'; img-src data:; style-src 'sha256-${createHash("sha256").update(STYLE).digest("base64")}'`,
};

/** The HTML of a page. Its empty icon keeps browsers from asking an origin for one. */
export function renderListing({
  title,
  parents,
  rows,
  previousHref,
  nextHref,
  isPartial,
}: ListingPage): string {
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escaped(title)} - Holdfast</title>
<link rel="icon" href="data:,">
<style>${STYLE}</style>
</head>
<body>
${parents.length === 0 ? "" : `<nav aria-label="Breadcrumb">${parents.map(anchor).join(" / ")}</nav>`}
<main>
<h1 id="title">${markedName(title)}</h1>
${isPartial === true ? "<p>The origin is down. This page lists only what the cache holds.</p>" : ""}
${rows.length === 0 ? "<p>Nothing is stored here.</p>" : table(rows)}
${previousHref === undefined ? "" : `<p><a rel="prev" href="${escaped(previousHref)}">Previous page</a></p>`}
${nextHref === undefined ? "" : `<p><a rel="next" href="${escaped(nextHref)}">Next page</a></p>`}
</main>
</body>
</html>
`;
}

function table(rows: readonly Row[]): string {
  const hasObjects = rows.some(({ object }) => object !== undefined);
  const columns = hasObjects ? ["Name", "Size", "Modified (UTC)"] : ["Name"];
  return `<table aria-labelledby="title">
<thead><tr>${columns.map((column) => `<th scope="col">${column}</th>`).join("")}</tr></thead>
<tbody>
${rows.map((row) => `<tr><th scope="row">${anchor(row)}</th>${hasObjects ? cells(row) : ""}</tr>`).join("\n")}
</tbody>
</table>`;
}

function cells({ object }: Row): string {
  if (object === undefined) return "<td>folder</td><td></td>";
  const { size, filledBytes, modifiedMs } = object;
  const filled = filledBytes < size ? ` (${Math.floor((100 * filledBytes) / size)}&nbsp;% fetched)` : "";
  const time = new Date(modifiedMs).toISOString();
  return (
    `<td><data value="${size}">${formatSize(size)}</data>${filled}</td>` +
    `<td><time datetime="${time}">${time.slice(0, 16).replace("T", " ")}</time></td>`
  );
}

function anchor({ text, href }: Link): string {
  return href === undefined
    ? markedName(text)
    : `<a dir="auto" href="${escaped(href)}">${markedName(text)}</a>`;
}

/** The HTML of a key or a name. A character that a person could overlook becomes an escape, whose mark tells it from text that looks like one. */
export function markedName(name: string): string {
  return name
    .split(UNSEEN)
    .map((part, at) =>
      at % 2 === 0 ? escaped(part) : `<mark>\\u{${part.codePointAt(0)?.toString(16)}}</mark>`,
    )
    .join("");
}

/** Text for an element or a quoted attribute. */
export function escaped(text: string): string {
  return visible(text).replaceAll(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
}
