/* Resolves a path to the list of stores, a folder, or an object. */
import { hasCode } from "@holdfast/environment/internal";
import type { ObjectStore, OpenObject, OpenObjectOptions } from "@holdfast/object-store";
import { hubName, withWholeRevision } from "@holdfast/origins/internal";
import { hasFolder } from "@holdfast/volume-node";
import { contentTypeOf } from "./content-type.ts";
import type { HttpExchange } from "./exchange.ts";
import { isMissingObject, isOutdated, HttpRefusal } from "./refusal.ts";
import { isRegistryContent } from "./registry-headers.ts";
import { nameOf, type RequestTarget, withoutDots } from "./request-target.ts";
import { isIndexType, type LinkMap } from "./rewrite-links.ts";
import { type Place, sendFolder, sendStores } from "./send-listing.ts";
import { sendObject } from "./send-object.ts";
import { ServedStores, type StoreSource } from "./served-stores.ts";
import { wantedFreshness } from "./wanted-freshness.ts";

/** The stores to serve, and their paths. */
export interface RouteOptions {
  /** The stores to serve, each at `/STORE/`. Either this or `root` is required. */
  readonly stores?: readonly string[] | undefined;
  /** Serves only this store, at `/`. */
  readonly root?: string | undefined;
  /** Lets clients list the served stores and the names in them. By default a client must know an object's name. */
  readonly list?: boolean | undefined;
  /** In the HTML and JSON of caches, turns links to the origins of served caches into links to this server. */
  readonly rewriteLinks?: boolean | undefined;
  /** The URL at which clients reach the handler, for rewritten links. By default it is made from the `Host` header and the path at which Express has mounted the handler. */
  readonly publicUrl?: string | undefined;
}

/** Answers GET and HEAD. */
export class HttpRouter {
  readonly #stores: ServedStores;
  readonly #options: RouteOptions;

  constructor(source: StoreSource, options: RouteOptions) {
    const { root, stores = [] } = options;
    this.#stores = new ServedStores(source, root === undefined ? stores : [root]);
    this.#options = options;
  }

  async route(exchange: HttpExchange, target: RequestTarget): Promise<void> {
    // The links of a listing are relative to its folder.
    if (target.lacksSlash) return redirectToFolder(exchange, { ...target, path: target.mount });
    const name = this.#options.root ?? nameOf(target.path.split("/", 1).join(""));
    if (name === "" && target.path === "") {
      this.#checkMayList();
      return sendStores(exchange, await this.#stores.list(exchange.signal), target.query);
    }
    try {
      await this.#routeInStore(exchange, target, name);
    } catch (error) {
      if (
        exchange.sentBytes > 0 ||
        !(hasCode(error, "ERR_HOLDFAST_OBJECT_STORE_UNKNOWN") || isOutdated(error))
      )
        throw error;
      // The client has seen nothing of the former store or version, so it can have the present one.
      this.#stores.forget(name);
      await this.#routeInStore(exchange, target, name);
    }
  }

  async #routeInStore(exchange: HttpExchange, target: RequestTarget, storeName: string): Promise<void> {
    const store = await this.#stores.open(storeName, exchange.signal);
    const isAtRoot = this.#options.root !== undefined;
    if (!isAtRoot && !target.path.includes("/")) return redirectToFolder(exchange, target);
    const given = isAtRoot ? target.path : target.path.slice(target.path.indexOf("/") + 1);
    const path = await pathIn(store, given, exchange);
    const place: Place = { store, path, query: target.query, isAtRoot };
    const name = hubName(nameOf(await revisedPath(store, path)), target.query);
    if (name === "" || (name.endsWith("/") && target.query.has("list"))) return this.#list(exchange, place);
    const { list: mayList = false } = this.#options;
    let object: OpenObject | undefined;
    try {
      const options = { ...exchange.options, ...wantedFreshness(exchange.request.headers) };
      object = await (mayList && name.endsWith("/")
        ? openIndex(store, name, options)
        : store.open(name, options));
    } catch (error) {
      if (!isMissingObject(error)) throw error;
      if (name.endsWith("/")) return this.#list(exchange, place);
      if (mayList && (await isFolderForBrowser(exchange, place))) return redirectToFolder(exchange, target);
      throw new HttpRefusal(404, "there is no such object", { cause: error });
    }
    if (object === undefined) return this.#list(exchange, place);
    await using _ = object;
    // Clients check these files against their sizes or digests.
    const isExact = isRegistryContent(name) || object.headers !== undefined;
    const isRewritten = this.#options.rewriteLinks === true && isIndexType(contentTypeOf(object)) && !isExact;
    await sendObject(
      exchange,
      object,
      isRewritten ? await this.#links(exchange, target, storeName) : undefined,
    );
  }

  #list(exchange: HttpExchange, place: Place): Promise<void> {
    this.#checkMayList();
    return sendFolder(exchange, place);
  }

  /** The answer is the same whether a folder exists or not, because its name may be a secret. */
  #checkMayList(): void {
    if (this.#options.list !== true)
      throw new HttpRefusal(404, 'there is no such object, and listings need the server\'s option "list"');
  }

  /** Undefined unless the store is a cache of an HTTP origin. */
  async #links(
    { request, signal }: HttpExchange,
    { authority, mount }: RequestTarget,
    storeName: string,
  ): Promise<LinkMap | undefined> {
    const {
      root,
      publicUrl = `${"encrypted" in request.socket ? "https" : "http"}://${authority}${withoutMarkup(mount)}`,
    } = this.#options;
    const caches = (await this.#stores.list(signal)).filter(({ origin = "" }) => /^https?:/.test(origin));
    const own = caches.find(({ name }) => name === storeName);
    if (own === undefined) return undefined;
    const base = withSlash(publicUrl);
    // Of two caches with one origin, the page's own cache wins.
    return new Map(
      [...caches, own].map(({ name, origin = "" }) => [
        withSlash(origin.replace(/[?#].*/s, "")),
        root === undefined ? `${base}${encodeURIComponent(name)}/` : base,
      ]),
    );
  }
}

/** Only a cache can stand for a model hub. In other stores "%2F" is a slash everywhere. */
async function revisedPath(store: ObjectStore, path: string): Promise<string> {
  const revised = withWholeRevision(path);
  return revised !== path && (await store.usage()).isCache ? revised : path;
}

/** Apt asks a flat repository for "./Packages". "." segments are dropped, unless the volume has names that contain them. */
async function pathIn(store: ObjectStore, given: string, { options }: HttpExchange): Promise<string> {
  const plain = withoutDots(given);
  if (plain === given) return given;
  const prefix = nameOf(given);
  for await (const { name } of store.list({ ...options, prefix, limit: 1, cached: true }))
    if (name === prefix || prefix.endsWith("/")) return given;
  return plain;
}

/**
 * Opens the object that has a folder's name. Undefined if the origin is down, and the cache can list the folder instead. A web server's
 * index page is waited for, because programs would take a listing for it.
 */
async function openIndex(
  store: ObjectStore,
  name: string,
  options: OpenObjectOptions,
): Promise<OpenObject | undefined> {
  const trouble = new Error("the origin is down");
  try {
    return await store.open(name, {
      ...options,
      onWait: (wait) => {
        options.onWait?.(wait);
        if (wait.reason !== "busy") throw trouble;
      },
    });
  } catch (error) {
    if (error !== trouble) throw error;
  }
  const { signal, onWait } = options;
  const isHeld = await hasFolder(store, name.slice(0, -1), { signal, onWait, cached: true });
  return isHeld && (await store.canList({ signal, onWait })) ? undefined : await store.open(name, options);
}

/** People omit the final slash. A program that asks for a missing object must get 404, not a listing. */
async function isFolderForBrowser(
  { request, options }: HttpExchange,
  { store, path }: Place,
): Promise<boolean> {
  if (request.headers.accept?.startsWith("text/html") !== true) return false;
  for await (const _ of store.listFolder(`${nameOf(path)}/`, { ...options, limit: 1 })) return true;
  return false;
}

function redirectToFolder(exchange: HttpExchange, { path, query }: RequestTarget): void {
  const last = encodeURIComponent(nameOf(path.slice(path.lastIndexOf("/") + 1)));
  exchange.answer(302, { Location: `./${last}/${query.size === 0 ? "" : `?${String(query)}`}` });
}

/** A client chooses the parameters in a mount's path, and that goes into pages. */
function withoutMarkup(path: string): string {
  return path.replaceAll(/["&'<>\\`]/g, (mark) => `%${mark.charCodeAt(0).toString(16)}`);
}

function withSlash(url: string): string {
  return url.endsWith("/") ? url : `${url}/`;
}
