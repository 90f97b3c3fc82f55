/*
 * Writes a table out as level-0 segments, in key order. A member does it with a memtable, the server with the
 * replayed journal of a dead member.
 *
 * Extents are used as they come: short ones make more and smaller segments. A write that failed may land later: the blocks
 * of a segment that could not be finished are in doubt, and are given back as such. Finished segments have no write in
 * flight.
 */
import {
  BLOCK_BYTES,
  type BlockDevice,
  type Clock,
  defer,
  DeviceError,
  deviceWithCause,
  invariant,
} from "@holdfast/environment/internal";
import {
  type ItemPosition,
  leastSegmentBlocks,
  SEGMENT_BLOCKS,
  SEGMENT_BLOCKS_MIN,
  type SegmentRef,
  SegmentWriter,
} from "@holdfast/segment";
import { FIRST_KEY, KEY_TAIL_BYTES_MAX, LAST_KEY } from "@holdfast/wire-format/internal";
import { SpaceFragmentedError } from "../errors/store-errors.ts";
import type { ItemTable } from "../memtable/item-table.ts";
import { JOURNAL_ITEM_BYTES } from "../journal/journal-format.ts";
import type { ItemStoreExtent, ItemStoreSpace } from "../ports/item-store-ports.ts";
import { isShortOfSpace } from "./shortage.ts";
import type { TableCursor } from "../memtable/table-cursor.ts";
import { blocksFor } from "@holdfast/segment/internal";

/** The number of items packed in one iteration of the event loop: under a millisecond of work. */
const ITEMS_PER_ITERATION = 1024;

/** Space counts as too fragmented after this many extents in a row that are too small for the next item. */
const SMALL_EXTENTS_MAX = 8;

/** The maximum number of segments per table, as many as fit in one message to the server. Needing more means that space is too fragmented. */
export const TABLE_SEGMENTS_MAX = 64;

/** Extra blocks to request, so that large values and their padding seldom need one more segment. */
const SPARE_BLOCKS = 48;

/** The device, space and identity with which segments are written. */
export interface SegmentTarget {
  readonly device: BlockDevice;
  readonly fsid: bigint;
  /** The writing member. */
  readonly rid: bigint;
  readonly clock: Clock;
  readonly space: ItemStoreSpace;
  term(): bigint;
  nextSegmentId(): bigint;
}

/** Bytes that the items of a table take in a journal. */
export function itemsBytesOf(table: ItemTable): number {
  return table.rowCount * JOURNAL_ITEM_BYTES + table.tailBytes + table.valueBytes;
}

/**
 * The blocks that suffice to flush `itemsBytes` of journal items, unless free space is fragmented. A third is added for the
 * index, the filter, and the padding that values of 4 to 16 KiB leave in data blocks.
 */
export function blocksToWrite(itemsBytes: number): number {
  return blocksFor(itemsBytes * 1.35) + SPARE_BLOCKS;
}

/** Blocks that a table needs beyond {@link blocksToWrite}, because each of its layers begins a segment. */
export function blocksForLayers(table: ItemTable): number {
  return table.layers.length * SEGMENT_BLOCKS_MIN;
}

/**
 * Blocks that a reservation does not count at the end of each run; 0 if runs of any useful length will do. A long value needs a run for
 * itself, and a large entry must fit {@link TABLE_SEGMENTS_MAX} runs.
 */
export function endBlocksFor(longestValueBytes: number, entryBytes: number): number {
  const blocks = Math.max(
    leastSegmentBlocks(KEY_TAIL_BYTES_MAX + longestValueBytes),
    Math.ceil(blocksToWrite(entryBytes) / TABLE_SEGMENTS_MAX),
  );
  return blocks > SEGMENT_BLOCKS_MIN ? blocks : 0;
}

/**
 * Writes all items of a table, tombstones included, and gives unused blocks back.
 *
 * @returns The segments in key order, those of older layers first; at most {@link TABLE_SEGMENTS_MAX}, and none for an empty table.
 *   They are durable and in no manifest yet.
 * @throws {@link SpaceFragmentedError} `ERR_HOLDFAST_SPACE_FRAGMENTED`, {@link DeviceError}, or what `space` throws. After
 *   an error of space or of the device nothing is left of the attempt.
 */
export async function writeSegments(table: ItemTable, target: SegmentTarget): Promise<readonly SegmentRef[]> {
  const segments: SegmentRef[] = [];
  try {
    await writeAll(table, target, segments);
    return segments;
  } catch (error) {
    // These segments have no write in flight, and the server does not know them.
    if (isShortOfSpace(error) || error instanceof DeviceError)
      for (const { extent } of segments) target.space.put(extent);
    throw error;
  }
}

async function writeAll(table: ItemTable, target: SegmentTarget, segments: SegmentRef[]): Promise<void> {
  await table.sort(() => target.clock.yield());
  const all = { start: FIRST_KEY, end: LAST_KEY };
  const hasCuts = table.cut > 0;
  let itemsBytes = itemsBytesOf(table);
  let rest: ItemStoreExtent | undefined;
  for (const layer of table.layers) {
    const layerBytes = layer.rows.length * JOURNAL_ITEM_BYTES + layer.dataBytes;
    itemsBytes -= layerBytes;
    rest = await writeLayer(
      { cursor: table.wholeCursor(all, layer), itemsBytes: layerBytes, hasCuts, rest },
      target,
      segments,
    );
  }
  rest = await writeLayer({ cursor: table.wholeCursor(all), itemsBytes, hasCuts, rest }, target, segments);
  if (rest !== undefined) target.space.put(rest);
}

interface LayerWork {
  readonly cursor: TableCursor;
  readonly itemsBytes: number;
  readonly hasCuts: boolean;
  /** The unused part of the previous layer's last extent. Small layers thus share one extent. */
  readonly rest: ItemStoreExtent | undefined;
}

/** Returns the unused end of the last extent. */
async function writeLayer(
  work: LayerWork,
  target: SegmentTarget,
  segments: SegmentRef[],
): Promise<ItemStoreExtent | undefined> {
  const { cursor, hasCuts } = work;
  let { rest, itemsBytes: remainingBytes } = work;
  let hasItem = cursor.nextSync();
  while (hasItem) {
    const isLimit = segments.length === TABLE_SEGMENTS_MAX;
    const reused = !isLimit && rest === work.rest && holdsAll(rest, remainingBytes) ? rest : undefined;
    if (rest !== undefined && reused === undefined) target.space.put(rest);
    if (isLimit)
      throw new SpaceFragmentedError({
        lengthBlocks: segments.at(-1)?.extent.lengthBlocks ?? 0,
        wantedBlocks: blocksFor(remainingBytes),
      });
    const extent = reused ?? (await takeExtent(target.space, remainingBytes, cursor.position));
    const writer = new SegmentWriter({
      device: deviceWithCause(target.device, "flush"),
      fsid: target.fsid,
      writer: target.rid,
      term: target.term(),
      id: target.nextSegmentId(),
      level: 0,
      extent,
      hasCuts,
    });
    let segment: SegmentRef;
    try {
      hasItem = await fill(writer, cursor, target.clock);
      segment = await writer.finish();
    } catch (error) {
      await writer.abandon();
      target.space.abandon?.(extent);
      throw error;
    }
    rest = writer.unused;
    const usedBlocks = extent.lengthBlocks - (writer.unused?.lengthBlocks ?? 0);
    invariant(
      segment.extent.start === extent.start && segment.extent.lengthBlocks === usedBlocks,
      "each block of an extent goes either to its segment or back to the pool",
    );
    segments.push(segment);
    remainingBytes = Math.max(0, remainingBytes - usedBlocks * BLOCK_BYTES);
  }
  return rest;
}

function holdsAll(extent: ItemStoreExtent | undefined, itemsBytes: number): boolean {
  return extent !== undefined && extent.lengthBlocks >= leastSegmentBlocks(2 * itemsBytes);
}

/** Adds items from the present one on; true if the segment is full and the present item is not in it. */
async function fill(writer: SegmentWriter, cursor: TableCursor, clock: Clock): Promise<boolean> {
  while (writer.addAt(cursor.position)) {
    if (!cursor.nextSync()) return false;
    if (writer.itemCount % ITEMS_PER_ITERATION === 0) await clock.yield();
  }
  return true;
}

/** Allocates an extent for as many of the remaining items as possible, and at least for the next one. */
async function takeExtent(
  space: ItemStoreSpace,
  remainingBytes: number,
  { valueLength, tailLength = 0 }: ItemPosition,
): Promise<ItemStoreExtent> {
  const leastBlocks = leastSegmentBlocks(tailLength + Math.max(0, valueLength));
  const wantedBlocks = Math.max(leastBlocks, Math.min(blocksToWrite(remainingBytes), SEGMENT_BLOCKS));
  const small: ItemStoreExtent[] = [];
  using _ = defer(() => {
    for (const extent of small) space.put(extent);
  });
  for (;;) {
    const needsRun = small.length > 0 && leastBlocks > SEGMENT_BLOCKS_MIN;
    const extent = await ((needsRun ? space.takeRun?.(leastBlocks) : undefined) ?? space.take(wantedBlocks));
    if (extent.lengthBlocks >= leastBlocks) return extent;
    small.push(extent);
    if (small.length === SMALL_EXTENTS_MAX)
      throw new SpaceFragmentedError({ lengthBlocks: extent.lengthBlocks, wantedBlocks });
  }
}
