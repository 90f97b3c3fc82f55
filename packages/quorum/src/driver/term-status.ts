/*
 * Whether a term is over, and what its server said last: what a member reads behind each of its journal writes.
 */
import { countIds } from "../block-reading.ts";
import { Check } from "../check.ts";
import type { CommitRecord } from "../record.ts";
import { lastTerm, type QuorumRegion, useOf } from "../region.ts";
import { firstLimits, limitsBy, type TermLimits } from "../term-limits.ts";
import { TermRecordReading } from "../term-record.ts";
import { type ReadPorts, runCheck, runReading } from "./block-io.ts";

/** What is known of a term. */
export interface TermStatus {
  /** True: a later term is announced, or cannot be ruled out. */
  readonly isSuperseded: boolean;
  /** The newest readable record of the term, of either copy; undefined: none yet. */
  readonly record: CommitRecord | undefined;
  /** True if a newer record may have stood where neither copy can be read. */
  readonly isDamaged: boolean;
}

/** Reads a term's status, all of it after the call: three reads at once when nothing is damaged. */
export async function readTermStatus(
  region: QuorumRegion,
  ports: ReadPorts,
  term: bigint,
): Promise<TermStatus> {
  const ends = [lastTerm(useOf(region, term)), lastTerm(region)];
  // The first lap is ready from the beginning.
  const last = ends.reduce((a, b) => (a > b ? a : b));
  const isThere = async (from: bigint, terms: TermLimits): Promise<boolean> => {
    const check = new Check({ region, term: from, terms }, countIds());
    return (await runCheck(check, ports)).type === "deposed";
  };
  const reading = new TermRecordReading(region, countIds(), term);
  const [isSuperseded] = await Promise.all([
    isThere(term, { ...firstLimits(region, 0n), ready: last, seam: last }),
    runReading(reading, ports),
  ]);
  const { record, isDamaged } = reading;
  const terms = limitsBy(region, record);
  // Nobody is past the seam before a record of this term, or of one above it, has opened the next bank.
  const isOver = isSuperseded || (terms.ready > last && (await isThere(last, terms)));
  return { isSuperseded: isOver, record, isDamaged };
}
