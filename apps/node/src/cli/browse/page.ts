/* The page of `holdfast browse`. It has no script: each view has its own address, so reloading and going back work. */
import { messageOf } from "@holdfast/environment/internal";
import { type Content, type Markup, markup, time } from "@holdfast/http/internal";
import { formatDuration, formatSize } from "@holdfast/text";
import { shownKey } from "./stored-text.ts";
import { BROWSE_STYLE } from "./style.ts";
import {
  type Found,
  holdsObjects,
  idOf,
  type Index,
  type Query,
  type Row,
  type Source,
  type View,
} from "./view.ts";

const GROUPS: Readonly<Record<Source["kind"], string>> = {
  collection: "Collections",
  dataset: "Datasets",
  queue: "Queues",
  store: "Object stores",
  cache: "Caches",
};

/** The names of a group that are listed. A filter finds the others. */
const NAMES_MAX = 30;

/** A whole document. */
export function browsePage(title: string, view: View, query: Query): string {
  const { source } = view;
  return markup`<!doctype html>
<html lang="en">
<head>
  <meta charset="utf-8">
  <meta name="viewport" content="width=device-width, initial-scale=1">
  <title>${source?.name ?? title} · Holdfast</title>
  <link rel="icon" href="data:,">
  <style>${{ source: BROWSE_STYLE }}</style>
</head>
<body>
  <header><div><h1><span>Holdfast</span> <bdi>${title}</bdi></h1><p class="note">read-only · as of ${time(Date.now())}</p></div></header>
  <main>${sourceList(view, query)}<section>${source === undefined ? problemOf(view) : contentOf(source, view, query)}</section></main>
</body>
</html>
`.source;
}

function sourceList({ sources, source }: View, { names, dataset, store }: Query): Markup {
  const groups = Object.entries(GROUPS).map(([kind, heading]) => {
    const all = sources.filter((each) => each.kind === kind && each.name.includes(names ?? ""));
    const links = all
      .slice(0, NAMES_MAX)
      .map((each) => tab({ to: { ...queryOf(each), names }, text: each.name, isCurrent: each === source }));
    return (
      all.length > 0 &&
      markup`<div><h2>${heading}</h2>${links}${all.length > NAMES_MAX && markup`<small>and ${all.length - NAMES_MAX} more</small>`}</div>`
    );
  });
  const filter = markup`<form>${hidden({ dataset, store })}${input({ label: "Name contains", name: "names", value: names })}</form>`;
  return markup`<nav id="sources" aria-label="Data">${(sources.length > NAMES_MAX || names !== undefined) && filter}${groups}</nav>`;
}

function contentOf(source: Source, view: View, asked: Query): Markup {
  const { indexes = [], found } = view;
  const query = { ...asked, ...queryOf(source) };
  const heading = markup`<h2 class="large"><bdi>${source.name}</bdi> <small>${source.kind}</small></h2>`;
  const notes = [problemOf(view), (found?.notes ?? []).map((note) => markup`<p class="reading">${note}</p>`)];
  if (query.item === undefined)
    return markup`${heading}${searchForm(source, indexes, query)}${notes}${found !== undefined && rowList(found, query)}`;
  return markup`${heading}<nav aria-label="Pages"><a href="${link({ ...query, item: undefined })}">Back to the list</a></nav>${notes}${found !== undefined && detail(source, found)}`;
}

function problemOf(view: View): Content {
  return "problem" in view && markup`<p id="state" role="alert" class="bad">${messageOf(view.problem)}</p>`;
}

function searchForm(source: Source, indexes: readonly Index[], query: Query): Markup {
  const place = { ...queryOf(source), names: query.names };
  const index = indexes.find(({ name }) => name === query.index);
  const tabs = [
    tab({ to: place, text: "By key", isCurrent: index === undefined }),
    indexes.map(({ name, unique, state }) =>
      tab({
        to: { ...place, index: name },
        text: [
          name,
          unique && markup` <small>unique</small>`,
          state !== "ready" && markup` <small>${state}</small>`,
        ],
        isCurrent: name === index?.name,
      }),
    ),
  ];
  const inputs =
    index?.fields.map((label, at) => input({ label, name: `field${at}`, value: query[`field${at}`] })) ??
    input({
      label: `${holdsObjects(source) ? "Name" : "Key"} begins with`,
      name: "prefix",
      value: query.prefix,
    });
  const reverse = markup`<label class="check"><input type="checkbox" name="reverse" ${query.reverse !== undefined && "checked"}>Reverse</label>`;
  const hint = markup`<p class="note">Type a value, a range <kbd>10..20</kbd>, a beginning <kbd>Ber*</kbd> or a date in UTC <kbd>2026-03-14</kbd>. Quotes mean text: <kbd>"7"</kbd>.</p>`;
  return markup`${indexes.length > 0 && markup`<nav id="indexes" aria-label="Indexes">${tabs}</nav>`}
    <form role="search">${hidden({ ...place, index: index?.name })}${inputs}${!holdsObjects(source) && reverse}<button>Search</button></form>${index !== undefined && hint}`;
}

function rowList({ rows, cursor }: Found, query: Query): Markup {
  const lines = rows.map(
    (row) =>
      markup`<li><a href="${link({ ...query, item: idOf(row.key) })}"><code>${shownKey(row.key)}</code></a>${row.content !== false && markup`<code>${row.content}</code>`}<small>${factsOf(row)}</small></li>`,
  );
  const isSearch = (query.prefix ?? query.index ?? query.cursor) !== undefined;
  const pages = [
    query.cursor !== undefined && markup`<a href="${link({ ...query, cursor: undefined })}">First page</a>`,
    cursor !== undefined && markup`<a rel="next" href="${link({ ...query, cursor })}">Next page</a>`,
  ];
  return markup`${rows.length > 0 ? markup`<ol id="rows">${lines}</ol>` : markup`<p class="empty">${isSearch ? "Nothing matches this search." : "Nothing is stored here."}</p>`}
    ${pages.some(Boolean) && markup`<nav class="more" aria-label="Pages">${pages}</nav>`}`;
}

function detail(source: Source, { rows: [row] }: Found): Markup {
  if (row === undefined)
    return markup`<p class="empty">Nothing has this key now. It may have expired or been deleted.</p>`;
  const { key, content, isCut, expiresAtMs, ephemeral } = row;
  const end =
    expiresAtMs === undefined
      ? ephemeral !== true && markup` <span class="badge paused">does not expire</span>`
      : markup` at ${time(expiresAtMs)}`;
  return markup`<h3 class="more"><code>${shownKey(key)}</code></h3><p class="note">${factsOf(row)}${!holdsObjects(source) && end}</p>
    ${isCut && markup`<p class="reading">This is only the beginning. <code>holdfast ${holdsObjects(source) && "object "}get</code> gives all of it.</p>`}
    ${content !== false && markup`<pre><code>${content}</code></pre>`}`;
}

function factsOf({ format, sizeBytes, modifiedMs, expiresAtMs, ephemeral }: Row): Content {
  return [
    format ?? "",
    sizeBytes !== undefined && ` · ${formatSize(sizeBytes)}`,
    modifiedMs !== undefined && markup` · ${time(modifiedMs)}`,
    ephemeral === true && markup` <span class="badge warning">ephemeral</span>`,
    expiresAtMs !== undefined &&
      markup` <span class="badge warning">expires in ${formatDuration(expiresAtMs - Date.now())}</span>`,
  ];
}

function tab({
  to,
  text,
  isCurrent,
}: {
  readonly to: Query;
  readonly text: Content;
  readonly isCurrent: boolean;
}): Markup {
  return markup`<a href="${link(to)}" aria-current="${String(isCurrent)}">${text}</a>`;
}

function input({
  label,
  name,
  value = "",
}: {
  readonly label: string;
  readonly name: string;
  readonly value: string | undefined;
}): Markup {
  return markup`<label><small>${label}</small><input type="search" name="${name}" value="${value}" autocomplete="off" autocapitalize="off" spellcheck="false"></label>`;
}

function hidden(query: Query): Content {
  return entriesOf(query).map(
    ([name, value]) => markup`<input type="hidden" name="${name}" value="${value}">`,
  );
}

function queryOf(source: Source): Query {
  return holdsObjects(source) ? { store: source.name } : { dataset: source.name };
}

function link(query: Query): string {
  return `?${new URLSearchParams(entriesOf(query)).toString()}`;
}

function entriesOf(query: Query): [string, string][] {
  return Object.entries(query).filter(([, value]) => value !== undefined);
}
