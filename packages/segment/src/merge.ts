/*
 * Joining cursors: one after another, or merged by key with the newest version winning.
 *
 * The merge keeps its sources sorted by their current item and moves the one that stepped to its new place. Sources
 * are few and steps mostly small, so that is one or two comparisons an item; nothing is allocated per item.
 */
import {
  comparePositions,
  CursorAtPosition,
  HeldKey,
  type ItemCursor,
  noPosition,
  positioned,
  type PositionedCursor,
  seqAt,
} from "./item-cursor.ts";
import type { ItemPosition } from "./item-position.ts";

/** How cursors are merged. */
export interface MergeOptions {
  /** True: deleted keys do not appear. False: their tombstones do. */
  readonly dropTombstones: boolean;
  /** True when the cursors walk backwards. */
  readonly isReverse?: boolean;
  /**
   * If true, the order of the cursors decides which version of a key is newer, and seqs are ignored. This is needed
   * wherever rows may hold cuts in place of seqs.
   */
  readonly isByAge?: boolean;
  /** True if no cursor has a key twice. The merge then copies only those keys that several cursors have. */
  readonly hasDistinctKeys?: boolean;
}

/** A merge of cursors. */
export interface MergedCursor extends PositionedCursor {
  /** An older version of the current key. Depth 1 is the newest of the older versions. Undefined if there are fewer than `depth`. */
  hiddenAt(depth: number): ItemPosition | undefined;
}

/**
 * Merges sorted cursors into one cursor that yields each key once, in the version with the greatest seq. If seqs are equal, the earlier
 * cursor in the list wins.
 *
 * @param cursors - Newest source first. No cursor may have been advanced yet.
 */
export function mergeCursors(cursors: readonly ItemCursor[], options: MergeOptions): MergedCursor {
  return new MergeCursor(cursors, options);
}

/** Opens a cursor, synchronously if possible. */
export type OpenCursor = () => ItemCursor | Promise<ItemCursor>;

/** Walks one cursor after another; each is opened when its turn comes. Their ranges rise (or fall) and are disjoint. */
export function concatenateCursors(open: Iterable<OpenCursor>): PositionedCursor {
  return new ConcatenatedCursor(open, (next) => next());
}

interface Source {
  readonly cursor: PositionedCursor;
  /** Place in the caller's order; smaller is newer. */
  readonly age: number;
  /** The position of the cursor after its last step. */
  position: ItemPosition;
}

class MergeCursor extends CursorAtPosition implements MergedCursor {
  position: ItemPosition = NOWHERE;
  readonly #isByAge: boolean;
  readonly #dropTombstones: boolean;
  readonly #sign: number;
  /** Sources that have not made their first step. */
  #unstarted: Source[] = [];
  /** Sources with a current item, the one to show first at the front. */
  readonly #sources: Source[] = [];
  #mustStep = false;
  /**
   * The key that the merge reached last, by which its older versions are skipped. It is allocated at the first item,
   * because most lock ranges of a scan are empty.
   */
  #shown: HeldKey | undefined;
  readonly #hasDistinctKeys: boolean;
  /** False if the key that the merge reached last has no older version. `#shown` is then out of date. */
  #mayRepeat = false;

  constructor(cursors: readonly ItemCursor[], options: MergeOptions) {
    super();
    this.#dropTombstones = options.dropTombstones;
    this.#isByAge = options.isByAge === true;
    this.#hasDistinctKeys = options.hasDistinctKeys === true;
    this.#sign = options.isReverse === true ? -1 : 1;
    for (const cursor of cursors)
      this.#unstarted.push({ cursor: positioned(cursor), age: this.#unstarted.length, position: NOWHERE });
  }

  nextSync(): boolean | undefined {
    if (this.#unstarted.length > 0 && !this.#startSync()) return undefined;
    for (;;) {
      if (this.#mustStep) {
        const hasItem = (this.#sources[0] as Source).cursor.nextSync();
        if (hasItem === undefined) return undefined;
        this.#stepped(hasItem);
      }
      const front = this.#sources[0];
      if (front === undefined) return false;
      // The source at the front has now been consumed, and must step first in the next call.
      this.#mustStep = true;
      const { position } = front;
      const shown = this.#mayRepeat ? this.#shown : undefined;
      if (shown !== undefined && comparePositions(shown.position, position) === 0) continue;
      const second = this.#sources.length > 1 ? this.#sources[1] : undefined;
      this.#mayRepeat =
        !this.#hasDistinctKeys || (second !== undefined && comparePositions(second.position, position) === 0);
      if (this.#mayRepeat) (this.#shown ??= new HeldKey()).copy(position);
      if (this.#dropTombstones && position.valueLength < 0) continue;
      this.position = position;
      return true;
    }
  }

  async next(): Promise<boolean> {
    if (this.#unstarted.length > 0) await this.#start();
    for (;;) {
      const hasItem = this.nextSync();
      if (hasItem !== undefined) return hasItem;
      this.#stepped(await (this.#sources[0] as Source).cursor.next());
    }
  }

  hiddenAt(depth: number): ItemPosition | undefined {
    const position = this.#sources[depth]?.position;
    return position && this.#shown && comparePositions(this.#shown.position, position) === 0
      ? position
      : undefined;
  }

  /** Advances to their first item those sources that need no I/O for it. Returns true if all sources have started. */
  #startSync(): boolean {
    const waiting: Source[] = [];
    for (const source of this.#unstarted) {
      const hasItem = source.cursor.nextSync();
      if (hasItem === undefined) waiting.push(source);
      else if (hasItem) this.#add(source);
    }
    this.#unstarted = waiting;
    return waiting.length === 0;
  }

  async #start(): Promise<void> {
    const unstarted = this.#unstarted;
    const hasItems = await Promise.all(unstarted.map(({ cursor }) => cursor.next()));
    this.#unstarted = [];
    for (const [index, source] of unstarted.entries()) if (hasItems[index] === true) this.#add(source);
  }

  #add(source: Source): void {
    this.#sources.unshift(source);
    this.#stepped(true);
  }

  /** Called after the first source has made a step. It is removed if it is exhausted, and otherwise moved to its sorted position. */
  #stepped(hasItem: boolean): void {
    const sources = this.#sources;
    this.#mustStep = false;
    if (!hasItem) return void sources.shift();
    const moved = sources[0] as Source;
    moved.position = moved.cursor.position;
    let place = 0;
    for (; place + 1 < sources.length; place += 1) {
      const other = sources[place + 1] as Source;
      const order = this.#sign * comparePositions(moved.position, other.position);
      if (order < 0 || (order === 0 && this.#isNewer(moved, other))) break;
      sources[place] = other;
    }
    sources[place] = moved;
  }

  #isNewer(a: Source, b: Source): boolean {
    const order = this.#isByAge ? 0n : seqAt(a.position) - seqAt(b.position);
    return order === 0n ? a.age < b.age : order > 0n;
  }
}

/** {@link concatenateCursors} over any parts, with one function that opens them. */
export class ConcatenatedCursor<Part> extends CursorAtPosition implements PositionedCursor {
  position: ItemPosition = NOWHERE;
  readonly #parts: Iterator<Part>;
  readonly #open: (part: Part) => ReturnType<OpenCursor>;
  #upcoming: IteratorResult<Part>;
  #current: PositionedCursor | undefined;
  /** The upcoming cursor, while it is being opened. */
  #opening: Promise<ItemCursor> | undefined;

  constructor(parts: Iterable<Part>, open: (part: Part) => ReturnType<OpenCursor>) {
    super();
    this.#parts = parts[Symbol.iterator]();
    this.#open = open;
    this.#upcoming = this.#parts.next();
  }

  nextSync(): boolean | undefined {
    for (;;) {
      if (this.#current !== undefined) {
        const hasItem = this.#current.nextSync();
        this.position = hasItem === false ? NOWHERE : this.#current.position;
        if (hasItem !== false) return hasItem;
        this.#current = undefined;
      }
      if (this.#opening !== undefined) return undefined;
      if (this.#upcoming.done === true) return false;
      const opened = this.#open(this.#upcoming.value);
      if ("next" in opened) this.#enter(opened);
      else {
        this.#opening = opened;
        // Avoid an unhandled rejection: `next` reports a failure to open the cursor, unless the caller stops iterating
        // before.
        opened.catch(() => {});
      }
    }
  }

  async next(): Promise<boolean> {
    for (;;) {
      const hasItem = this.nextSync();
      if (hasItem !== undefined) return hasItem;
      const opening = this.#opening;
      this.#opening = undefined;
      if (opening !== undefined) this.#enter(await opening);
      else if (this.#current !== undefined && (await this.#current.next())) {
        this.position = this.#current.position;
        return true;
      } else this.#current = undefined;
    }
  }

  #enter(cursor: ItemCursor): void {
    this.#current = positioned(cursor);
    this.#upcoming = this.#parts.next();
  }
}

const NOWHERE: ItemPosition = noPosition();
