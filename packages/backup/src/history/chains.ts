/*
 * Finds a *chain*: a base and the steps that lead from it to a moment. Every such path gives the same state. So a piece
 * that arrived late or twice does no harm, and a damaged merged piece can be bypassed.
 */
import {
  type History,
  keyAfter,
  type Level,
  levelFolder,
  type Moment,
  parsePiece,
  type Piece,
  STEP_LEVELS,
} from "../format/names.ts";
import type { BucketAccess } from "../format/piece-file.ts";

/** The folders of a history's files: full copies first, then incremental files from the most merged to the unmerged. */
const LEVELS: readonly Level[] = ["base", ...STEP_LEVELS.toReversed()];

/** The pieces of one level that lead to moments above the number `after`, oldest first. */
export async function* listLevel(
  { bucket, signal }: BucketAccess,
  history: History,
  { level, after = 0, isPeek }: { readonly level: Level; readonly after?: number; readonly isPeek?: boolean },
): AsyncGenerator<Piece, void, void> {
  for await (const entry of bucket.list(levelFolder(history, level), {
    after: after > 0 ? keyAfter(history, level, after) : undefined,
    isPeek,
    signal,
  })) {
    const piece = parsePiece(entry, level);
    if (piece !== undefined) yield piece;
  }
}

/** The first piece of {@link listLevel}. */
export async function firstPiece(...listing: Parameters<typeof listLevel>): Promise<Piece | undefined> {
  for await (const piece of listLevel(...listing)) return piece;
  return undefined;
}

/** All pieces of a history, up to the moment with the number `last`. */
export function listAll(access: BucketAccess, history: History, last?: number): Promise<readonly Piece[]> {
  return listLevels(access, history, "all", last);
}

/**
 * A short listing that is enough to restore the moment `last` of an intact history: the bases up to that moment, and of
 * each level only the pieces that are later than those of the level above.
 */
export function listTail(access: BucketAccess, history: History, last?: number): Promise<readonly Piece[]> {
  return listLevels(access, history, "tail", last);
}

async function listLevels(
  access: BucketAccess,
  history: History,
  reach: "all" | "tail",
  last: number = Infinity,
): Promise<readonly Piece[]> {
  const pieces: Piece[] = [];
  let after = 0;
  for (const level of LEVELS)
    for await (const piece of listLevel(access, history, { level, after })) {
      if (piece.to.number > last) break;
      pieces.push(piece);
      if (reach === "tail") after = piece.to.number;
    }
  return pieces;
}

/** The moments that these pieces name, oldest first. */
export function momentsOf(pieces: readonly Piece[]): readonly Moment[] {
  const named = pieces.flatMap(({ from, to }) => (from === undefined ? [to] : [from, to]));
  return [...new Map(named.map((moment) => [moment.name, moment])).values()].sort(
    (a, b) => a.number - b.number || a.timeMs - b.timeMs,
  );
}

/**
 * The moment number of the oldest base (full copy) in a listing, or 0. Incremental files before it are being pruned, or
 * were uploaded late.
 */
export function firstKeptNumber(pieces: readonly Piece[]): number {
  return pieces.find(({ level }) => level === "base")?.to.number ?? 0;
}

/** The shortest paths from a base to each moment. */
export class Chains {
  readonly #last: Map<string, { readonly piece: Piece; readonly length: number }> = new Map();

  constructor(pieces: readonly Piece[]) {
    for (const piece of pieces.toSorted((a, b) => a.to.number - b.to.number)) {
      const length = piece.from === undefined ? 1 : 1 + this.#lengthTo(piece.from);
      if (length < this.#lengthTo(piece.to)) this.#last.set(piece.to.name, { piece, length });
    }
  }

  reaches({ name }: Moment): boolean {
    return this.#last.has(name);
  }

  /** The base first. Empty if no path leads to the moment. */
  to(moment: Moment | undefined): readonly Piece[] {
    const chain: Piece[] = [];
    for (
      let last = moment && this.#last.get(moment.name);
      last !== undefined;
      last = this.#last.get(last.piece.from?.name ?? "")
    )
      chain.push(last.piece);
    return chain.reverse();
  }

  #lengthTo({ name }: Moment): number {
    return this.#last.get(name)?.length ?? Infinity;
  }
}
