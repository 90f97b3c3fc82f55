/* Reads one segment past all caches, and finds the keys around its damaged blocks. */
import { BLOCK_BYTES, copyBytes, isError } from "@holdfast/environment/internal";
import {
  keyAt,
  noPosition,
  Salvage,
  SegmentReader,
  type SegmentRef,
  StaleSegmentError,
} from "@holdfast/segment/internal";
import type { Key, KeyRange } from "@holdfast/wire-format";
import type { CheckRun } from "../check-run.ts";

/** The part of a segment from its first damaged block to its last. */
export interface SegmentDamage {
  readonly message: string;
  readonly block: bigint;
  /** From the last sound key before it to the first one behind it, or to the ends of the segment. */
  readonly range: KeyRange;
  readonly lostRowsCount: number;
}

/** What to read, and memory for it. */
export interface SegmentReading {
  readonly fsid: bigint;
  readonly ref: SegmentRef;
  readonly buffer: Uint8Array;
}

type DataBlock = Awaited<ReturnType<SegmentReader["loadBlock"]>>;

/** Undefined if the segment is sound. */
export async function findSegmentDamage(
  run: CheckRun,
  { fsid, ref, buffer }: SegmentReading,
): Promise<SegmentDamage | undefined> {
  const whole = { start: ref.first, end: ref.last };
  const reader = await run.attempt(() => SegmentReader.open(run.device, fsid, ref));
  if (isError(reader))
    return {
      message: reader.message,
      range: whole,
      lostRowsCount: await lostWithoutIndex(run, fsid, ref),
      block: reader instanceof StaleSegmentError ? reader.facts.block : ref.footer.address,
    };
  let itemCount = 0;
  for (const [from, to] of spansOf(reader, buffer.length)) {
    const blocks = await run.attempt(() => reader.readBlocks(from, to, buffer));
    if (isError(blocks)) return await narrowDown(run, reader);
    for (const block of blocks) itemCount += block.itemCount;
  }
  if (itemCount === ref.itemCount) return undefined;
  return {
    message: `segment ${ref.id} has ${itemCount} items, but ${ref.itemCount} are counted`,
    range: whole,
    lostRowsCount: Math.max(0, ref.itemCount - itemCount),
    block: ref.extent.start,
  };
}

/** 0 if the index can be rebuilt. */
async function lostWithoutIndex(run: CheckRun, fsid: bigint, ref: SegmentRef): Promise<number> {
  const salvage = await run.attempt(() => Salvage.of(run.device, fsid, ref));
  return isError(salvage) ? ref.itemCount : salvage.lostCount;
}

/** Runs of data blocks that fit `bytesMax`, or single blocks. */
function* spansOf(reader: SegmentReader, bytesMax: number): Generator<readonly [number, number], void, void> {
  let [from, bytes] = [0, 0];
  for (let number = 0; number < reader.blockCount; number += 1) {
    if (bytes > 0 && bytes + reader.blockBytes(number) > bytesMax) {
      yield [from, number - 1];
      [from, bytes] = [number, 0];
    }
    bytes += reader.blockBytes(number);
  }
  yield [from, reader.blockCount - 1];
}

/** Reads block by block. */
async function narrowDown(run: CheckRun, reader: SegmentReader): Promise<SegmentDamage | undefined> {
  const { first, last, extent } = reader.ref;
  let [start, block, damagedCount] = [first, extent.start, 0];
  let lostRowsCount = reader.ref.itemCount;
  let end: Key | undefined;
  let error: Error | undefined;
  for (let number = 0; number < reader.blockCount; number += 1) {
    const data = await run.attempt(async () => (await reader.readBlocks(number, number))[0]);
    if (!isError(data)) lostRowsCount -= data?.itemCount ?? 0;
    if (isError(data) || data === undefined) {
      error ??= data;
      end = undefined;
      damagedCount += 1;
    } else if (error === undefined) {
      start = copyRowKey(data, data.itemCount - 1);
      block += BigInt(reader.blockBytes(number) / BLOCK_BYTES);
    } else end ??= copyRowKey(data, 0);
  }
  const more =
    damagedCount > 1 ? `; ${damagedCount} of its ${reader.blockCount} data blocks are damaged` : "";
  return error && { message: error.message + more, block, lostRowsCount, range: { start, end: end ?? last } };
}

function copyRowKey(block: DataBlock, row: number): Key {
  const position = noPosition();
  block.pointAt(row, position);
  return copyBytes(keyAt(position));
}
