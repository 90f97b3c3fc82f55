/*
 * The newest record, found by the records alone: an interrupted renewal has overwritten the splitters that a walk would follow.
 */
import { countIds } from "../block-reading.ts";
import { type CommitRecordFinding, CommitRecordSearch } from "../commit-record-search.ts";
import { areaOf, lastTerm, type QuorumRegion } from "../region.ts";
import { withExtents } from "../term-limits.ts";
import { recordTerm } from "../term-slot.ts";
import { type IoPorts, performRead, runReading } from "./block-io.ts";
import type { NewestFinding } from "./newest-record.ts";

/** Blocks of records that are read at once: 1 MiB. */
export const SCAN_BLOCKS = 256;

/** Searches the first slots, whose newest lap is `region`, and each extent that the terms have moved to. */
export async function searchForRenewal(region: QuorumRegion, ports: IoPorts): Promise<NewestFinding> {
  const allLaps = withLapsBefore(region, region.generation);
  // If a lap has just begun, the newest record may be in another bank, from the previous lap.
  let finding = await search(withLapsBefore(region, Math.min(1, region.generation)), lastTerm(region), ports);
  if (finding.type === "none") {
    // The first slots stay in the lap in which the terms moved away. A record of that lap is used only to find an extent.
    const older = await search(allLaps, await topOf(allLaps, ports), ports);
    if (older.type !== "found" || extentsCount(older) > 0) finding = older;
  }
  while (finding.type === "found" && extentsCount(finding) > (finding.region.extents?.length ?? 0)) {
    const moved = withExtents(allLaps, finding.record.terms);
    finding = await search(moved, await topOf(areaOf(moved, lastTerm(region)), ports), ports);
  }
  const terms = finding.type === "found" ? finding.record.terms : undefined;
  // The next generation must begin above every term that may have been won.
  const isBeyond = terms !== undefined && terms.ready > lastTerm(region);
  return isBeyond ? { type: "late", term: terms.ready, region } : finding;
}

async function search(region: QuorumRegion, top: bigint, ports: IoPorts): Promise<NewestFinding> {
  const records = new CommitRecordSearch({ region }, countIds(), top);
  await runReading(records, ports);
  return { ...records.finding, region };
}

/** One lap above the highest term with a record in an area: a search from there passes every slot, so it also meets a damaged record. */
async function topOf(area: QuorumRegion, ports: IoPorts): Promise<bigint> {
  const { termsMax } = area;
  let highest = area.termBase;
  for (const first of [area.recordsBlock, area.recordsCopyBlock]) {
    for (let done = 0; done < 2 * termsMax; done += SCAN_BLOCKS) {
      const range = { address: first + BigInt(done), count: Math.min(SCAN_BLOCKS, 2 * termsMax - done) };
      const { blocks } = await performRead(
        { type: "read-blocks", id: 1, ranges: [range], attempt: 1 },
        ports,
      );
      const terms = blocks.map((block, index) => recordTerm(area, range.address + BigInt(index), block));
      highest = terms.reduce((a, b) => (a > b ? a : b), highest);
    }
  }
  return highest + BigInt(termsMax);
}

function extentsCount({ record }: Extract<CommitRecordFinding, { type: "found" }>): number {
  return record.terms?.extents.length ?? 0;
}

function withLapsBefore(region: QuorumRegion, laps: number): QuorumRegion {
  const { generation, termBase, termsMax } = region;
  return { ...region, generation: generation - laps, termBase: termBase - BigInt(laps) * BigInt(termsMax) };
}
