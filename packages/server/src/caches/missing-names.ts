/*
 * A negative cache: the names for which an origin has answered "not found", or which a complete listing has left out. A recent "not
 * found" saves a request to the origin. All other entries are used only while the origin is down. Each "not found" is also stored in the
 * objects tree, for later servers.
 */
import type { FetchFailure, OriginPage } from "@holdfast/on-demand";

/** How long "not found" is trusted: package managers and shells probe the same missing names in bursts. */
const MISSING_MS = 5000;

/** Names that are remembered; 16 MiB with the longest names and messages. */
const MISSING_NAMES_MAX = 4096;

/** Folders and their entries that are remembered; 16 MiB with the longest names. */
const LISTED_NAMES_MAX = 8192;

const UNLISTED: FetchFailure = { kind: "not-found", message: "the origin's last listing did not have it" };

interface Listing {
  readonly names: Set<string>;
  /** The last name so far, while pages are to come. */
  readonly next: string | undefined;
}

/** The names that an origin lacked when it was last asked. */
export class MissingNames {
  readonly #names: Map<string, { readonly failure: FetchFailure; readonly atMs: number }> = new Map();
  readonly #listings: Map<string, Listing> = new Map();
  #listedCount = 0;

  add(name: string, failure: FetchFailure, now: number): void {
    this.#names.delete(name);
    const [oldest = name] = this.#names.set(name, { failure, atMs: now }).keys();
    if (this.#names.size > MISSING_NAMES_MAX) this.#names.delete(oldest);
  }

  /** Forgets that a name was missing, because the origin now has it. */
  remove(name: string): void {
    this.#names.delete(name);
    for (const folder of this.#foldersWithout(name)) this.#forget(folder);
  }

  /** Adds a page of a listing. A listing is complete only if its pages were added consecutively from the first. */
  addPage(
    { folder, after }: { readonly folder: string; readonly after: string },
    { entries, hasMore }: OriginPage,
  ): void {
    for (const { name, size } of entries) {
      if (size !== undefined) this.remove(name);
      else if (this.#listings.get(name)?.names.size === 0) this.#forget(name);
    }
    const isFirst = after === "" || (after !== folder && folder.startsWith(after));
    const known = this.#listings.get(folder);
    if (!isFirst && known?.next !== after) return;
    this.#forget(folder);
    const names = isFirst || known === undefined ? new Set<string>() : known.names;
    for (const { name } of entries) names.add(name);
    if (names.size >= LISTED_NAMES_MAX) return;
    this.#listings.set(folder, { names, next: hasMore ? (entries.at(-1)?.name ?? after) : undefined });
    this.#listedCount += 1 + names.size;
    for (const oldest of this.#listings.keys()) {
      if (this.#listedCount <= LISTED_NAMES_MAX) return;
      this.#forget(oldest);
    }
  }

  /** The origin's answer, unless it is too old. */
  find(
    name: string,
    { now, maxAgeMs = Infinity }: { readonly now: number; readonly maxAgeMs: number | undefined },
  ): FetchFailure | undefined {
    const known = this.#names.get(name);
    return known !== undefined && now - known.atMs < Math.min(MISSING_MS, maxAgeMs)
      ? known.failure
      : undefined;
  }

  /** Returns "not found" if the origin's latest answer, however old, said that the object does not exist. */
  lastNotFound(name: string): FetchFailure | undefined {
    return this.#names.get(name)?.failure ?? (this.#foldersWithout(name).length > 0 ? UNLISTED : undefined);
  }

  /** True if the origin's latest answer showed this folder as empty or missing. */
  lacksFolder(folder: string): boolean {
    const own = this.#listings.get(folder);
    if (own !== undefined) return own.names.size === 0;
    return this.#foldersWithout(folder).length > 0;
  }

  /** The ancestor folders of a name whose complete listings lack the next part of its path. */
  #foldersWithout(name: string): readonly string[] {
    const folders: string[] = [];
    for (let start = 0, end = -1; end !== 0; start = end) {
      end = name.indexOf("/", start) + 1;
      const folder = name.slice(0, start);
      const listing = this.#listings.get(folder);
      if (listing === undefined || listing.next !== undefined) continue;
      if (!listing.names.has(end === 0 ? name : name.slice(0, end))) folders.push(folder);
    }
    return folders;
  }

  #forget(folder: string): void {
    const listing = this.#listings.get(folder);
    if (listing === undefined) return;
    this.#listings.delete(folder);
    this.#listedCount -= 1 + listing.names.size;
  }
}
