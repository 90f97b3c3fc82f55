/* Reads an origin's folders in pages. An origin lists only from the beginning, so an unfinished listing is kept for the next page. */
import {
  type Aborter,
  type Cancel,
  type Clock,
  makeAborter,
  type Origin,
  type OriginEntry,
  OriginError,
  utf8,
} from "@holdfast/environment";
import { OBJECT_NAME_BYTES_MAX } from "@holdfast/object-store";
import { type OriginPage, PAGE_ENTRIES_MAX, type PageEntry } from "@holdfast/on-demand";
import { abandon, type Attempt } from "./attempt.ts";
import { wholeMs } from "./failures.ts";
import { isAfter } from "./name-order.ts";

/** Unfinished listings that are kept, and for how long. A recursive listing has one for each level. */
const CURSORS_MAX = 16;
const CURSOR_MS = 30_000;

interface Cursor {
  readonly folder: string;
  readonly entries: AsyncIterator<OriginEntry>;
  readonly aborter: Aborter;
  last: string;
}

/** The listings of one fetcher. */
export class FolderPages {
  readonly #clock: Clock;
  readonly #kept: Map<Cursor, Cancel> = new Map();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The entries of a folder behind `after`; undefined if the origin cannot list. */
  async read(
    origin: Origin,
    { folder, after }: { readonly folder: string; readonly after: string },
    attempt: Attempt,
  ): Promise<OriginPage | undefined> {
    const cursor =
      [...this.#kept.keys()].findLast((kept) => kept.folder === folder && !isAfter(kept.last, after)) ??
      begin(origin, folder);
    if (cursor === undefined) return undefined;
    this.#take(cursor);
    const entries: PageEntry[] = [];
    try {
      while (entries.length < PAGE_ENTRIES_MAX) {
        const next = await attempt.within(cursor.entries.next());
        if (next.done === true) return { entries, hasMore: false };
        const entry = next.value;
        if (!liesIn(entry, folder)) continue;
        if (!isAfter(entry.name, cursor.last))
          throw new OriginError(
            "ERR_HOLDFAST_ORIGIN_INVALID",
            `the origin lists ${JSON.stringify(entry.name)} out of order`,
          );
        cursor.last = entry.name;
        if (!isAfter(entry.name, after)) continue;
        entries.push(
          entry.type === "folder"
            ? { name: entry.name }
            : { name: entry.name, size: entry.size, modifiedMs: wholeMs(entry.modifiedMs) },
        );
      }
    } catch (error) {
      this.#drop(cursor);
      throw error;
    }
    this.#kept.set(
      cursor,
      this.#clock.at(this.#clock.now() + CURSOR_MS, () => this.#drop(cursor)),
    );
    for (const oldest of [...this.#kept.keys()].slice(0, -CURSORS_MAX)) this.#drop(oldest);
    return { entries, hasMore: true };
  }

  close(): void {
    for (const cursor of this.#kept.keys()) this.#drop(cursor);
  }

  #take(cursor: Cursor): void {
    this.#kept.get(cursor)?.();
    this.#kept.delete(cursor);
  }

  #drop(cursor: Cursor): void {
    this.#take(cursor);
    cursor.aborter.abort();
    abandon(cursor.entries);
  }
}

function begin(origin: Origin, folder: string): Cursor | undefined {
  const aborter = makeAborter();
  const entries = origin.list?.(folder, aborter.signal)[Symbol.asyncIterator]();
  return entries && { folder, entries, aborter, last: "" };
}

/** False for a name that no object can have, and for a folder that would make a recursive listing endless. */
function liesIn({ type, name }: OriginEntry, folder: string): boolean {
  return (
    name.startsWith(folder) &&
    (type === "object" || name !== folder) &&
    utf8.encode(name).length <= OBJECT_NAME_BYTES_MAX
  );
}
