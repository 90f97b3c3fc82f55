/*
 * Replays what is left of a damaged journal (docs/internals/protocols/damage.md).
 *
 * Each valid entry is kept, even after a gap, since its own checksum proves it intact (V22). Each key that can be read in a lost entry
 * gets a deletion at that place. A gap whose keys are not certain is marked as inexact. A broken last entry is not a gap: it may never
 * have been acknowledged.
 */
import { BLOCK_BYTES, utf8 } from "@holdfast/environment";
import { STORED_VALUE_BYTES_MAX } from "@holdfast/segment/internal";
import { crc32c, type Key } from "@holdfast/wire-format/internal";
import { type JournalHalfImage, readJournalHalf, unreadableEntryAt } from "../journal/journal-half-image.ts";
import { ItemTable } from "../memtable/item-table.ts";
import { halfOfEpoch } from "../journal/journal.ts";
import {
  cutsOfEntry,
  entrySizeBlocks,
  flushedCountAt,
  type FoundEntry,
  JournalEntryHeader,
  openEntry,
  visitItems,
} from "../journal/journal-format.ts";
import { cutOffIn, type JournalReplay, putNewest, type ReplayedJournal } from "../journal/replay.ts";
import { hasUserKey } from "../keys/user-key.ts";
import { type BrokenEntry, type JournalEpochPlace, readBrokenEntry } from "../journal/broken-entry.ts";

/** A run of consecutive lost entries. */
export interface JournalGap {
  /** Its first block on the device. */
  readonly block: bigint;
  /** A lower bound for the number of lost entries. */
  readonly entryCount: number;
  /** The keys of users that get a deletion. */
  readonly keys: readonly Key[];
  /** False if the entries may have had other keys. Those keep their older values. */
  readonly isExact: boolean;
  /** No snapshot with a cut up to this one contains the lost entries. */
  readonly sinceCut: number;
}

/** The intact items and the gaps of a damaged journal. */
export interface SalvagedJournal extends ReplayedJournal {
  readonly gaps: readonly JournalGap[];
  /** A fingerprint of the gaps and the number of entries, so that the server discards only the damage that was listed. */
  readonly mark: number;
}

interface Hole {
  readonly block: bigint;
  readonly broken: readonly BrokenEntry[];
  /** The number of lost entries. Undefined if no later entry of the epoch reveals it. */
  readonly lostCount: number | undefined;
}

type Piece = { readonly bytes: Uint8Array; readonly entry: FoundEntry } | Hole;

interface Pieces {
  readonly pieces: readonly Piece[];
  readonly endBlock: number;
}

/**
 * Reads the intact entries and the gaps of a journal. Changes nothing, so it can be repeated.
 * @throws {@link DeviceError} when no block of a half can be read.
 */
export async function salvageJournal(replay: JournalReplay): Promise<SalvagedJournal> {
  const { device, region, sinceEpoch } = replay;
  const epochs: (Pieces & { readonly epoch: bigint; readonly image: JournalHalfImage })[] = [];
  // At most two epochs are unrecorded (W3).
  for (const epoch of [sinceEpoch + 2n, sinceEpoch + 1n]) {
    const image = await readJournalHalf(device, halfOfEpoch(region, epoch));
    const found = piecesOf(image, { ...replay, epoch });
    const wasFlushed = epochs.some(({ pieces }) => pieces.length > 0) || image.unreadable.size > 0;
    epochs.unshift({ epoch, image, ...(wasFlushed ? found : untilUnflushedGap(found, image)) });
  }
  const last = epochs.findLast(({ pieces }) => pieces.length > 0);
  const lastEpoch = last?.epoch ?? sinceEpoch;
  const all = epochs.flatMap(({ epoch, image, pieces, endBlock }): readonly Piece[] => {
    const end = { from: endBlock, to: image.half.lengthBlocks, lostCount: undefined };
    const hole = holeIn(image, { ...replay, epoch }, end);
    const isMissing = epoch < lastEpoch && (pieces.length === 0 || hole.broken.length > 0);
    return isMissing || unreadableEntryAt(image, endBlock, replay) !== undefined ? [...pieces, hole] : pieces;
  });
  const { table, gaps } = replayPieces(all);
  const text = gaps.map(({ block, entryCount, keys, isExact }) => [block, entryCount, isExact, ...keys]);
  const cutOff = cutOffIn(
    replay,
    epochs
      .filter(({ epoch }) => epoch >= lastEpoch)
      .map(({ epoch, image, endBlock }) => ({ ...image, epoch, endBlock })),
  );
  return { lastEpoch, table, cutOff, gaps, mark: crc32c(utf8.encode([all.length, ...text].join(";"))) };
}

/** The valid entries of an epoch and the holes between them, and the block after the last one. */
function piecesOf(image: JournalHalfImage, place: JournalEpochPlace): Pieces {
  const { bytes, half } = image;
  const pieces: Piece[] = [];
  let [endBlock, index] = [0, 0];
  for (let block = 0; block < half.lengthBlocks; block = Math.max(block + 1, endBlock)) {
    const header = openEntry(bytes, block * BLOCK_BYTES, place);
    // A lower index is ignored, because a user's value may contain a copy of an earlier entry.
    if (header?.epoch !== place.epoch || header.index < index) continue;
    if (header.index > index)
      pieces.push(holeIn(image, place, { from: endBlock, to: block, lostCount: header.index - index }));
    pieces.push({
      bytes,
      entry: { header, itemsOffset: block * BLOCK_BYTES + JournalEntryHeader.sizeBytes },
    });
    [endBlock, index] = [block + entrySizeBlocks(header.length), header.index + 1];
  }
  return { pieces, endBlock };
}

/** A gap among entries that were never flushed is no damage, and ends the epoch (W23). */
function untilUnflushedGap(found: Pieces, { half }: JournalHalfImage): Pieces {
  const last = found.pieces.at(-1);
  const flushedCount = last !== undefined && "entry" in last ? flushedCountAt(last.entry.header) : 0;
  let index = 0;
  for (const [at, piece] of found.pieces.entries()) {
    if ("entry" in piece) index = piece.entry.header.index + 1;
    else if (index >= flushedCount)
      return { pieces: found.pieces.slice(0, at), endBlock: Number(piece.block - half.start) };
  }
  return found;
}

function holeIn(
  { bytes, half }: JournalHalfImage,
  place: JournalEpochPlace,
  { from, to, lostCount }: { readonly from: number; readonly to: number } & Pick<Hole, "lostCount">,
): Hole {
  const broken: BrokenEntry[] = [];
  for (let block = from; block < to; block += 1) {
    const entry = readBrokenEntry(bytes.subarray(block * BLOCK_BYTES, to * BLOCK_BYTES), place);
    if (entry !== undefined) broken.push(entry);
  }
  return { block: half.start + BigInt(from), broken, lostCount };
}

function replayPieces(pieces: readonly Piece[]): Pick<SalvagedJournal, "table" | "gaps"> {
  const table = new ItemTable(STORED_VALUE_BYTES_MAX);
  const gaps: JournalGap[] = [];
  for (const [index, piece] of pieces.entries()) {
    // An entry's final cut is decided by the check after its write, and is recorded in the next entry (U2).
    const checkedCut = previousCutOf(pieces[index + 1]);
    if ("entry" in piece) {
      table.enterCut(Math.max(table.cut, cutsOfEntry(piece.entry).cut, checkedCut));
      visitItems(piece.bytes, piece.entry, (key, seq, value) => putNewest(table, key, seq, value));
      continue;
    }
    const { block, broken, lostCount } = piece;
    const entryCount = lostCount ?? Math.max(1, broken.length);
    const isExact = broken.length === entryCount && broken.every(({ cuts }) => cuts !== undefined);
    const sinceCut = Math.max(table.cut, isExact ? (broken[0]?.cuts?.cut ?? 0) : 0);
    const successor = pieces.slice(index + 1).find((later) => "entry" in later);
    const keys: Key[] = [];
    for (const [at, entry] of broken.entries()) {
      // A deletion must not have a lower cut than the rows that it hides, so an uncertain one takes the greatest that it can have had.
      const next = isExact ? broken[at + 1]?.cuts?.previousCut : undefined;
      table.enterCut(Math.max(table.cut, entry.cuts?.cut ?? 0, next ?? previousCutOf(successor)));
      for (const key of entry.keys.filter(hasUserKey)) {
        const row = table.find(key);
        table.put(key, row < 0 ? 0n : table.seqAt(row), undefined);
        keys.push(key);
      }
    }
    gaps.push({ block, entryCount, keys, isExact, sinceCut });
  }
  return { table, gaps };
}

function previousCutOf(piece: Piece | undefined): number {
  if (piece === undefined) return 0;
  if ("entry" in piece) return cutsOfEntry(piece.entry).previousCut;
  return piece.broken.length === piece.lostCount ? (piece.broken[0]?.cuts?.previousCut ?? 0) : 0;
}
