/*
 * Checks the blocks that are written in place: super blocks, term slots and commit records. Hints are left out; any of them may be torn.
 *
 * No finding here is damage: the newest commit was read before, so each of these blocks has a sound copy or is not needed.
 */
import { BLOCK_BYTES, isError, sleep } from "@holdfast/environment";
import { extentArea, type QuorumRegion, readSlot } from "@holdfast/quorum/internal";
import type { SuperReading, VolumeCommit } from "@holdfast/volume/internal";
import { BlockType, openBlock } from "@holdfast/wire-format";
import type { CheckRun } from "../check-run.ts";

const RENEW = 'no data is lost; stop all members and run "holdfast renew", which writes these blocks anew';

const READ_BLOCKS = 256;

/** A read that races a write may be torn, and a busy server writes its records all the time. So a block is read again after each of these pauses. */
const PAUSES_MS = [1, 3, 10, 30];

/** The blocks that {@link checkTerms} reads. */
export function termBlocksOf(commit: VolumeCommit): number {
  return areasOf(commit).reduce((sum, { termsMax }) => sum + 6 * termsMax, 0);
}

/** Reports damaged copies of the super block, and a missing signpost. */
export async function checkSupers(
  run: CheckRun,
  { damagedCopies }: SuperReading,
  { state, layout, region }: VolumeCommit,
): Promise<void> {
  const warn = (block: bigint, message: string, remedy: string): void =>
    run.find({ severity: "warning", part: "super", block: Number(block), message, remedy });
  for (const block of damagedCopies)
    warn(block, `the super block in block ${block} is damaged; its copy is used`, RENEW);
  if (state.addedBlocks === 0n) return;
  const address = layout.blockCount - 1n;
  const expected = { fsid: region.fsid, address, types: [BlockType.super] };
  if (isError(await run.attempt(async () => openBlock(await run.read(address, 1), expected))))
    warn(
      address,
      "the last block does not lead to the second super block",
      'no data is lost; run "holdfast grow" once more',
    );
}

/** Reads every slot and record, of whatever lap. */
export async function checkTerms(run: CheckRun, commit: VolumeCommit): Promise<void> {
  for (const area of areasOf(commit))
    for (const [what, start] of [
      ["the term slots", area.slotsBlock],
      ["the first copy of the commit records", area.recordsBlock],
      ["the second copy of the commit records", area.recordsCopyBlock],
    ] as const) {
      const damaged = await damagedBlocks(run, area, start);
      if (damaged.length === 0) continue;
      const which =
        damaged.length === 1
          ? `block ${damaged[0]} is`
          : `${damaged.length} blocks from ${damaged[0]} to ${damaged.at(-1)} are`;
      run.find({
        severity: "warning",
        part: "terms",
        block: Number(damaged[0]),
        message: `in ${what}, ${which} torn or damaged`,
        remedy: RENEW,
      });
    }
}

function areasOf({ region, record }: VolumeCommit): readonly QuorumRegion[] {
  return [region, ...(record.terms?.extents ?? []).map((extent) => extentArea(region, extent))];
}

async function damagedBlocks(run: CheckRun, area: QuorumRegion, start: bigint): Promise<readonly bigint[]> {
  const failing = async (first: bigint, count: number): Promise<readonly bigint[]> => {
    const bytes = await run.attempt(() => run.read(first, count));
    return Array.from({ length: count }, (_, index) => first + BigInt(index)).filter((address, index) => {
      if (isError(bytes)) return true;
      const slot = readSlot(area, address, bytes.subarray(index * BLOCK_BYTES, (index + 1) * BLOCK_BYTES));
      return slot.state === "misplaced" || (slot.state === "unreadable" && slot.lap === undefined);
    });
  };
  const suspects: bigint[] = [];
  for (let done = 0; done < 2 * area.termsMax; done += READ_BLOCKS) {
    const count = Math.min(READ_BLOCKS, 2 * area.termsMax - done);
    suspects.push(...(await failing(start + BigInt(done), count)));
    run.advance(count);
  }
  for (const pauseMs of PAUSES_MS) {
    if (suspects.length > 0) await sleep(run.clock, pauseMs);
    for (const address of suspects.splice(0)) suspects.push(...(await failing(address, 1)));
  }
  return suspects;
}
