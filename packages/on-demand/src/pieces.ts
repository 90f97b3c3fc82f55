/*
 * How an object is cut into pieces, each of which is one request to the origin.
 *
 * The first piece of a reader is small, so that its first byte comes quickly. Pieces then grow with the distance that the reader has
 * come, so that a long read needs few requests and few commits.
 */
import { type ByteRange, roundDown, roundUp } from "./ranges.ts";
import type { RangeWish } from "./protocol/wait-messages.ts";

/** Pieces begin at multiples of this, the span of one checksum. */
export const PIECE_UNIT_BYTES: number = 64 * 1024;

/** Fetches in progress, and the prefetch of one reader, each take at most this share of a cache. More would evict unread bytes. */
export const FETCHING_SHARE = 0.25;

/** Pieces that one request plans at most. */
const PLANNED_PIECES_MAX = 64;

/** The properties of an object that determine how it is fetched. */
export interface ObjectShape {
  readonly size: number;
  readonly hasRanges: boolean;
  readonly hasDigest: boolean;
}

/** The range to fetch for a reader, and the sizes of its pieces. */
export interface PiecePlan extends ByteRange {
  readonly runStart: number;
  readonly leastBytes: number;
  readonly mostBytes: number;
}

/** Plans the fetches for a reader's requested range, in a cache that can hold `capacityBytes`. */
export function planPieces(shape: ObjectShape, wish: RangeWish, capacityBytes: number): PiecePlan {
  const { size } = shape;
  const shareBytes = pieceWithin(capacityBytes * FETCHING_SHARE);
  const plan = (leastBytes: number, mostBytes: number, end: number): PiecePlan => ({
    start: roundDown(wish.start, leastBytes),
    end: Math.min(size, roundUp(Math.max(end, wish.start + 1), leastBytes)),
    runStart: wish.runStart,
    leastBytes,
    mostBytes,
  });
  // A small object with a digest comes in one piece, so that the fetcher can verify it before any reader sees it.
  const isOnePiece = !shape.hasRanges || (shape.hasDigest && size <= wish.pieceBytesMax);
  if (isOnePiece && size <= capacityBytes) {
    // Looking at everything behind a sequential reader, at each of its waits, would take quadratic time.
    const start = wish.runStart < wish.start ? roundDown(wish.start, PIECE_UNIT_BYTES) : 0;
    return { ...plan(size, size, size), start: shape.hasRanges ? 0 : start };
  }
  if (!shape.hasRanges) return plan(2 * shareBytes, 2 * shareBytes, wish.start);
  const mostBytes = pieceWithin(Math.min(wish.pieceBytesMax, shareBytes / 2));
  const leastBytes = Math.min(pieceWithin(wish.pieceBytesMin), mostBytes);
  const reach = roundDown(wish.start, mostBytes) + Math.min(shareBytes, PLANNED_PIECES_MAX * mostBytes);
  return plan(leastBytes, mostBytes, Math.min(wish.end, reach));
}

/** Cuts a gap into pieces. No piece crosses a multiple of the largest size, so that readers at different places cut alike. */
export function* piecesOf(
  gap: ByteRange,
  { runStart, leastBytes, mostBytes }: PiecePlan,
): Generator<ByteRange> {
  for (let { start } = gap; start < gap.end;) {
    const bytes = Math.max(leastBytes, pieceWithin(2 * (start - runStart)));
    const end = Math.min(gap.end, start + bytes, roundDown(start, mostBytes) + mostBytes);
    yield { start, end };
    start = end;
  }
}

/** The greatest power of two up to `bytes`, but at least one unit. */
export function pieceWithin(bytes: number): number {
  return 2 ** Math.floor(Math.log2(Math.max(PIECE_UNIT_BYTES, bytes)));
}
