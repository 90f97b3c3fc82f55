/* The page of `holdfast browse`. It has no script: each view has its own address, so reloading and going back work. */
import { messageOf } from "@holdfast/environment/internal";
import {
  type Content,
  HttpRefusal,
  linkTo,
  type Markup,
  markup,
  placeAfter,
  placeBefore,
  queueParts,
  type QueueView,
  shownName,
  time,
  workSection,
} from "@holdfast/http";
import { formatDuration, formatSize } from "@holdfast/text";
import { contentsOf } from "./index-search.ts";
import { shownKey, typedBytes } from "./stored-text.ts";
import { BROWSE_STYLE } from "./style.ts";
import {
  type Count,
  type Found,
  holdsObjects,
  idOf,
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

/** The most names that are listed in one group. A filter finds the others. */
const NAMES_MAX = 30;

/**
 * The HTML of a whole web page, in parts to stream. The slow counts of records come last, so that a browser shows
 * everything else first.
 */
export function browsePage(
  view: View,
  {
    title,
    query,
    count,
  }: { readonly title: string; readonly query: Query; readonly count: (read: Count) => Promise<string> },
): AsyncIterable<string> {
  const { source, found } = view;
  const beginning = markup`<!doctype html>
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
  <main>${sourceList(view, query)}<section>${source === undefined ? problemOf(view) : contentOf(source, view, query)}`
    .source;
  return withCounts(
    beginning,
    (found?.counts ?? []).map((read) => () => count(read)),
  );
}

async function* withCounts(
  beginning: string,
  counts: readonly (() => Promise<string>)[],
): AsyncIterable<string> {
  yield beginning + (counts.length > 0 ? '<p id="counts" class="note" role="status">' : "");
  for (const count of counts) {
    const text = await count().catch(
      (error: unknown) =>
        `No count: ${error instanceof HttpRefusal ? "it takes longer than --wait allows" : messageOf(error)}`,
    );
    yield (count === counts.at(-1) ? markup`<span>${text}</span></p>` : markup`<b>${text}</b> · `).source;
  }
  yield "</section></main>\n</body>\n</html>\n";
}

function sourceList({ sources, source }: View, { names, dataset, store, queue }: Query): Markup {
  const part = typedBytes(names ?? "").toString();
  const groups = Object.entries(GROUPS).map(([kind, heading]) => {
    const all = sources.filter((each) => each.kind === kind && each.name.includes(part));
    const links = all
      .slice(0, NAMES_MAX)
      .map((each) =>
        tab({ to: { ...queryOf(each), names }, text: shownName(each.name), isCurrent: each === source }),
      );
    return (
      all.length > 0 &&
      markup`<div><h2>${heading}</h2>${links}${all.length > NAMES_MAX && markup`<small>and ${all.length - NAMES_MAX} more</small>`}</div>`
    );
  });
  const filter = markup`<form>${hidden({ dataset, store, queue })}${input({ label: "Name contains", name: "names", value: names })}</form>`;
  return markup`<nav id="sources" aria-label="Data">${(sources.length > NAMES_MAX || names !== undefined) && filter}${groups}</nav>`;
}

function contentOf(source: Source, view: View, asked: Query): Markup {
  const { found } = view;
  const work = workSection(view);
  const query = { ...asked, ...queryOf(source) };
  const heading = markup`<h2 class="large">${shownName(source.name)} <small>${source.kind}</small></h2>${work !== undefined && markup`<div id="work">${work}</div>`}`;
  const notes = [problemOf(view), (found?.notes ?? []).map((note) => markup`<p class="reading">${note}</p>`)];
  if (source.kind === "queue")
    return markup`${heading}${notes}${view.queue !== undefined && jobList(view.queue)}`;
  if (query.item === undefined)
    return markup`${heading}${searchForm(source, view, query)}${notes}${found !== undefined && rowList(found, query)}`;
  return markup`${heading}<nav aria-label="Pages"><a href="${linkTo({ ...query, item: undefined })}">Back to the list</a></nav>${notes}${found !== undefined && detail(source, found, query)}`;
}

function jobList(queue: QueueView): Markup {
  const { tone, state, facts, main } = queueParts(queue, false);
  return markup`<p class="note">${facts}</p><p id="state" class="${tone}">${state}</p><div id="jobs">${main}</div>`;
}

function problemOf(view: View): Content {
  return "problem" in view && markup`<p id="state" role="alert" class="bad">${messageOf(view.problem)}</p>`;
}

function searchForm(source: Source, { indexes = [], work = [] }: View, query: Query): Markup {
  const place = { ...queryOf(source), names: query.names };
  const index = indexes.find(({ name }) => name === query.index);
  const isStopped = (name: string): boolean =>
    work.some(({ task, names, state }) => task === "build" && state === "stopped" && names.includes(name));
  const tabs = [
    tab({ to: place, text: "By key", isCurrent: index === undefined }),
    indexes.map(({ name, unique, state }) =>
      tab({
        to: { ...place, index: name },
        text: [
          name,
          unique && markup` <small>unique</small>`,
          state !== "ready" && markup` <small>${isStopped(name) ? "stopped" : state}</small>`,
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
  const text = source.kind === "collection" && [
    input({ label: "Contains the text", name: "text", value: query.text }),
    input({ label: "In the field (any if empty)", name: "path", value: query.path }),
  ];
  const reverse = markup`<label class="check"><input type="checkbox" name="reverse" ${query.reverse !== undefined && "checked"}>Reverse</label>`;
  const hasNulls = index?.fieldOptions?.some(({ nulls }) => nulls) === true;
  const hint =
    index !== undefined &&
    markup`<p class="note">${contentsOf(index)}<br>Type a value,${hasNulls && markup` <kbd>null</kbd>,`} a range <kbd>10..20</kbd>, a beginning <kbd>Ber*</kbd> or a date in UTC <kbd>2026-03-14</kbd>. Quotes mean text: <kbd>"7"</kbd>.</p>`;
  return markup`${indexes.length > 0 && markup`<nav id="indexes" aria-label="Indexes">${tabs}</nav>`}
    <form role="search">${hidden({ ...place, index: index?.name })}${inputs}${text}${!holdsObjects(source) && reverse}<button>Search</button></form>${hint}`;
}

function rowList(found: Found, query: Query): Markup {
  const { rows, cursor, columns, progress } = found;
  if (found.isUnbuilt)
    return markup`<p class="empty">This index has no answers until its build has finished.</p>`;
  const linkToKey = ({ key }: Row): Markup =>
    markup`<a href="${linkTo({ ...query, item: idOf(key) })}"><code>${shownKey(key)}</code></a>`;
  const line = (row: Row): Markup =>
    markup`<li>${linkToKey(row)}${row.content !== false && markup`<code>${row.content}</code>`}<small>${factsOf(row)}</small></li>`;
  const isSearch = (query.prefix ?? query.index ?? query.text ?? query.cursor) !== undefined;
  // A list that can be read backwards needs no trail of cursors.
  const isReversible = "previous" in found;
  const before = isReversible ? found.previous && { cursor: found.previous } : placeBefore(query);
  const after = cursor && (isReversible ? { cursor } : placeAfter(query, cursor));
  const isFirst = (isReversible ? found.previous : query.cursor) === undefined;
  const first = { ...query, cursor: undefined, back: undefined };
  const pages = [
    !isFirst && markup`<a href="${linkTo(first)}">First page</a>`,
    typeof before === "object" &&
      markup`<a rel="prev" href="${linkTo({ ...first, ...before })}">Previous page</a>`,
    typeof after === "object" &&
      markup`<a rel="next" href="${linkTo({ ...first, ...after })}">${progress === undefined ? "Next page" : "Search further"}</a>`,
  ];
  const state = progress !== undefined && markup`<p class="reading">${progress}</p>`;
  const isPart = progress !== undefined && (cursor ?? query.cursor) !== undefined;
  const list =
    rows.length === 0
      ? markup`<p class="empty">${isSearch ? `Nothing matches ${isPart ? "in this part of the" : "this"} search.` : "Nothing is stored here."}</p>`
      : columns === undefined
        ? markup`<ol id="rows">${rows.map(line)}</ol>`
        : table(columns, rows, linkToKey);
  return markup`${state}${list}${pages.some(Boolean) && markup`<nav class="more" aria-label="Pages">${pages}</nav>`}`;
}

function table(columns: readonly Content[], rows: readonly Row[], linkToKey: (row: Row) => Markup): Markup {
  const hasEnds = rows.some(({ expiresAtMs }) => expiresAtMs !== undefined);
  const lines = rows.map(
    (row) =>
      markup`<tr><th scope="row">${linkToKey(row)}</th>${(row.cells ?? []).map((cell) => markup`<td><code>${cell}</code></td>`)}${hasEnds && markup`<td>${factsOf(row)}</td>`}</tr>`,
  );
  const headings = [markup`<em>key</em>`, ...columns, ...(hasEnds ? [markup`<em>lifetime</em>`] : [])];
  return markup`<div id="records" role="region" aria-label="Records" tabindex="0"><table>
    <thead><tr>${headings.map((heading) => markup`<th scope="col">${heading}</th>`)}</tr></thead><tbody>${lines}</tbody></table></div>`;
}

function detail(source: Source, { rows: [row] }: Found, query: Query): Markup {
  if (row === undefined)
    return markup`<p class="empty">Nothing has this key now. It may have expired or been deleted.</p>`;
  const { key, content, isCut, expiresAtMs, ephemeral } = row;
  const end =
    expiresAtMs === undefined
      ? ephemeral !== true && markup` <span class="badge paused">does not expire</span>`
      : markup` at ${time(expiresAtMs)}`;
  return markup`<h3 class="more"><code>${shownKey(key)}</code></h3><p class="note">${factsOf(row)}${!holdsObjects(source) && end}</p>
    ${source.kind === "collection" && markup`<p class="note"><a href="${linkTo({ ...queryOf(source), item: query.item, json: "on" })}">The whole record as JSON</a>, to copy or to save</p>`}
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
  return markup`<a href="${linkTo(to)}" aria-current="${String(isCurrent)}">${text}</a>`;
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

/** The browser sends these values back. So they keep their invisible characters, which `markup` would turn into escapes. */
function hidden(query: Query): Content {
  return Array.from(new URLSearchParams(linkTo(query)), ([name, value]) => {
    const source = value.replaceAll(/[^\w ./-]/gu, (character) => `&#${character.codePointAt(0)};`);
    return markup`<input type="hidden" name="${name}" value="${{ source }}">`;
  });
}

function queryOf(source: Source): Query {
  if (source.kind === "queue") return { queue: source.name.slice(source.name.indexOf("/") + 1) };
  return holdsObjects(source) ? { store: source.name } : { dataset: source.name };
}
