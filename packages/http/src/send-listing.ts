/* Listings of stores and folders, as HTML or JSON. All links are relative, so a handler works below any path. */
import type { FolderEntry, ObjectStore, ObjectStoreInfo } from "@holdfast/object-store";
import { prefersJson } from "./content-type.ts";
import type { HttpExchange } from "./exchange.ts";
import { type Link, type ListingPage, PAGE_HEADERS, renderListing, type Row } from "./listing-page.ts";
import { linkTo, type PagePlace, placeAfter, placeBefore } from "./page-trail.ts";
import { HttpRefusal } from "./refusal.ts";
import { nameOf, pathOf } from "./request-target.ts";

/** A place in a store, as a request names it. */
export interface Place {
  readonly store: ObjectStore;
  /** Within the store, still encoded. */
  readonly path: string;
  readonly query: URLSearchParams;
  /** True if no list of stores is above the store. */
  readonly isAtRoot: boolean;
}

/** Entries in one page, which is built in memory. */
const PAGE_ENTRIES_MAX = 1000;

/** Answers with the served stores. Their origins are hidden from clients. */
export function sendStores(
  exchange: HttpExchange,
  infos: readonly ObjectStoreInfo[],
  query: URLSearchParams,
): void {
  const stores = infos.map(({ name, isCache, objectsCount, usedBytes }) => ({
    name,
    isCache,
    objectsCount,
    usedBytes,
  }));
  if (wantsJson(exchange, query)) return sendJson(exchange, { stores });
  const rows = stores.map(({ name }) => ({ text: `${name}/`, href: `./${encodeURIComponent(name)}/` }));
  sendPage(exchange, { title: "Stores", parents: [], rows });
}

/** Answers with one page of a folder. */
export async function sendFolder(exchange: HttpExchange, place: Place): Promise<void> {
  const { store, path, query } = place;
  const prefix = nameOf(path);
  const limit = limitOf(query);
  const after = query.get("after") || undefined;
  const found: FolderEntry[] = [];
  let isPartial: true | undefined;
  const options = {
    ...exchange.options,
    after,
    limit: limit + 1,
    cached: query.has("cached") || undefined,
    onPartial: () => void (isPartial = true),
  };
  for await (const entry of store.listFolder(prefix, options)) found.push(entry);
  if (found.length === 0 && prefix !== "" && after === undefined)
    throw new HttpRefusal(404, "there is no such object or folder");
  const entries = found.slice(0, limit);
  const last = found.length > limit ? entries.at(-1) : undefined;
  const linkOf = ({ cursor, back }: PagePlace): string =>
    linkTo({ list: "", ...Object.fromEntries(query), after: cursor, back });
  const next = last && linkOf({ cursor: last.name });
  if (wantsJson(exchange, query))
    return sendJson(exchange, { store: store.name, prefix, entries, next, isPartial });
  const top = "../".repeat(path.split("/").length - 1) || "./";
  const folderHref = (name: string): string => `${top}${pathOf(name)}?list${options.cached ? "&cached" : ""}`;
  const rowOf = (entry: FolderEntry): Row => {
    const text = entry.name.slice(prefix.length) || "(index page)";
    if (entry.type === "folder") return { text, href: folderHref(entry.name) };
    // A browser resolves these two names in every encoding.
    return { text, href: /^\.\.?$/.test(entry.name) ? undefined : top + pathOf(entry.name), object: entry };
  };
  const folders = prefix.split("/").slice(0, -1);
  const parents: Link[] = folders.map((_, depth) => ({
    text: (folders[depth - 1] ?? store.name) || "(empty name)",
    href: folderHref([...folders.slice(0, depth), ""].join("/")),
  }));
  if (!place.isAtRoot) parents.unshift({ text: "Stores", href: `${top}../` });
  const here = { cursor: after, back: query.get("back") ?? undefined };
  const before = placeBefore(here);
  sendPage(exchange, {
    title: `${store.name}/${prefix}`,
    parents,
    rows: entries.map(rowOf),
    previousHref: before && linkOf(before),
    nextHref: last && linkOf(placeAfter(here, last.name)),
    isPartial,
  });
}

function limitOf(query: URLSearchParams): number {
  const text = query.get("limit") ?? String(PAGE_ENTRIES_MAX);
  if (!/^[1-9]\d*$/.test(text)) throw new HttpRefusal(400, "limit must be a number from 1");
  return Math.min(Number(text), PAGE_ENTRIES_MAX);
}

function wantsJson({ request }: HttpExchange, query: URLSearchParams): boolean {
  return query.get("list") === "json" || prefersJson(request.headers.accept);
}

function sendJson(exchange: HttpExchange, document: object): void {
  exchange.answer(
    200,
    { "Content-Type": "application/json", Vary: "Accept" },
    `${JSON.stringify(document)}\n`,
  );
}

function sendPage(exchange: HttpExchange, page: ListingPage): void {
  exchange.answer(200, { ...PAGE_HEADERS, Vary: "Accept" }, renderListing(page));
}
