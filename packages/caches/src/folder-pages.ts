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
} from "@holdfast/environment/internal";
import { OBJECT_NAME_BYTES_MAX } from "@holdfast/object-store/internal";
import {
  LEFT_OUT_CHARACTERS_MAX,
  type OriginPage,
  PAGE_ENTRIES_MAX,
  type PageEntry,
} from "@holdfast/on-demand/internal";
import { abandon, type Attempt } from "./attempt.ts";
import { wholeMs } from "./failures.ts";
import { isAfter } from "./name-order.ts";

/** Unfinished listings that are kept, and for how long. A recursive listing has one for each level. */
const CURSORS_MAX = 16;
const CURSOR_MS = 30_000;

interface FolderPlace {
  readonly folder: string;
  readonly entries: AsyncIterator<OriginEntry>;
  readonly aborter: Aborter;
  /** The attempt that reads the present page. */
  readonly user: { attempt: Attempt };
  last: string;
}

/** The listings of one fetcher. */
export class FolderPages {
  readonly #clock: Clock;
  readonly #kept: Map<FolderPlace, Cancel> = new Map();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The entries of a folder that follow `after`; undefined if the origin cannot list. */
  async read(
    origin: Origin,
    { folder, after }: { readonly folder: string; readonly after: string },
    attempt: Attempt,
  ): Promise<OriginPage | undefined> {
    const cursor =
      [...this.#kept.keys()].findLast((kept) => kept.folder === folder && !isAfter(kept.last, after)) ??
      begin(origin, folder, attempt);
    if (cursor === undefined) return undefined;
    this.#take(cursor);
    cursor.user.attempt = attempt;
    const entries: PageEntry[] = [];
    try {
      while (entries.length < PAGE_ENTRIES_MAX) {
        const next = await attempt.within(cursor.entries.next());
        if (next.done === true) return { entries, hasMore: false };
        if (!liesIn(next.value, folder)) continue;
        const entry = pageEntryOf(next.value);
        // Overlong names are truncated. If several become equal, only the first is listed.
        if (entry.name !== next.value.name && !isAfter(entry.name, cursor.last)) continue;
        if (!isAfter(entry.name, cursor.last))
          throw new OriginError(
            "ERR_HOLDFAST_ORIGIN_INVALID",
            `the origin lists ${JSON.stringify(entry.name)} out of order`,
          );
        cursor.last = entry.name;
        if (isAfter(entry.name, after)) entries.push(entry);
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

  #take(cursor: FolderPlace): void {
    this.#kept.get(cursor)?.();
    this.#kept.delete(cursor);
  }

  #drop(cursor: FolderPlace): void {
    this.#take(cursor);
    cursor.aborter.abort();
    abandon(cursor.entries);
  }
}

function begin(origin: Origin, folder: string, attempt: Attempt): FolderPlace | undefined {
  const aborter = makeAborter();
  const user = { attempt };
  const options = { withLeftOut: true, onProgress: () => user.attempt.progressed() };
  const entries = origin.list?.(folder, aborter.signal, options)[Symbol.asyncIterator]();
  return entries && { folder, entries, aborter, user, last: "" };
}

/** False for a name outside the folder, and for a folder that would make a recursive listing endless. */
function liesIn({ type, name }: OriginEntry, folder: string): boolean {
  return name.startsWith(folder) && (type === "object" || name !== folder);
}

function pageEntryOf(entry: OriginEntry): PageEntry {
  const { name } = entry;
  if (utf8.encode(name).length > OBJECT_NAME_BYTES_MAX)
    return { name: beginningOf(name), leftOut: `its name has more than ${OBJECT_NAME_BYTES_MAX} bytes` };
  if (entry.type === "folder") return { name };
  if (entry.leftOut !== undefined) return { name, leftOut: entry.leftOut.slice(0, LEFT_OUT_CHARACTERS_MAX) };
  return { name, size: entry.size, modifiedMs: wholeMs(entry.modifiedMs) };
}

/** Truncates a name to the maximum length, at a character boundary. */
function beginningOf(name: string): string {
  const bytes = utf8.encode(name);
  let end = OBJECT_NAME_BYTES_MAX;
  while (((bytes[end] ?? 0) & 0xc0) === 0x80) end -= 1;
  return utf8.decode(bytes.subarray(0, end));
}
