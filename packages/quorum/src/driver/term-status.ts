/*
 * Reads whether a term is over, and its server's last record. A member does this after each journal write.
 */
import { BLOCK_BYTES } from "@holdfast/environment";
import { countIds } from "../block-reading.ts";
import { Check } from "../check.ts";
import type { CommitRecord } from "../commit-record.ts";
import { firstTerm, lastTerm, type QuorumRegion, useOf } from "../region.ts";
import { firstLimits, limitsBy } from "../term-limits.ts";
import { TermRecordReading } from "../term-record.ts";
import { type ReadPorts, runCheck, runReading } from "./block-io.ts";
import { surveyTerms } from "./newest-record.ts";

/** The status of a term. */
export interface TermStatus {
  /** True if a later term is announced, or cannot be ruled out. */
  readonly isSuperseded: boolean;
  /** The newest readable record of the term, from either copy; undefined if there is none yet. */
  readonly record: CommitRecord | undefined;
  /** True if both copies of a half are unreadable. They may have held a newer record. */
  readonly isDamaged: boolean;
}

/**
 * Reads a term's status. All reads begin after the call; there are three concurrent reads if nothing is damaged. If the term is in an
 * extent that `region` does not list, that extent is searched for first.
 */
export async function readTermStatus(
  region: QuorumRegion,
  ports: ReadPorts,
  term: bigint,
): Promise<TermStatus> {
  const status = await readInPlace(region, ports, term);
  const mayHaveMoved = status.isDamaged && status.record === undefined && term > lastTerm(region);
  if (!mayHaveMoved) return status;
  const survey = await surveyTerms({ region, nextId: countIds(), from: firstTerm(region) }, ports);
  return survey === undefined || survey.region === region ? status : readInPlace(survey.region, ports, term);
}

/**
 * The status after a reading that found the same marks as for `before`, and these bytes in the two copies of the records. Undefined if
 * only {@link readTermStatus} can tell: a block is torn, or the record lets candidates go further than before.
 */
export function statusWithRecords(
  region: QuorumRegion,
  { term, before }: { readonly term: bigint; readonly before: TermStatus },
  copies: readonly Uint8Array[],
): TermStatus | undefined {
  const reading = new TermRecordReading(region, countIds(), term);
  const blocks = copies.flatMap((copy) => [copy.slice(0, BLOCK_BYTES), copy.slice(BLOCK_BYTES)]);
  const again = reading.accept({ type: "blocks-read", id: reading.request.id, blocks });
  const { record, isDamaged } = reading;
  if (again !== undefined || isDamaged || record === undefined || before.record === undefined)
    return undefined;
  const [old, now] = [limitsBy(region, before.record), limitsBy(region, record)];
  const isSame =
    old.ready === now.ready &&
    old.seam === now.seam &&
    old.extents.at(-1)?.termBase === now.extents.at(-1)?.termBase;
  return isSame ? { ...before, record } : undefined;
}

async function readInPlace(region: QuorumRegion, ports: ReadPorts, term: bigint): Promise<TermStatus> {
  // The first lap is ready from the beginning.
  const last = lastTerm(term > lastTerm(region) ? useOf(region, term) : region);
  const near = new Check(
    { region, term, terms: { ...firstLimits(region, 0n), ready: last, seam: last } },
    countIds(),
  );
  const reading = new TermRecordReading(region, countIds(), term);
  let [outcome] = await Promise.all([runCheck(near, ports), runReading(reading, ports)]);
  const { record, isDamaged } = reading;
  // No candidate is past the seam before a record of this term, or of one above it, has opened the next bank.
  if (near.hasReachedEnd) {
    const far = new Check({ region, term: last, terms: limitsBy(region, record) }, countIds());
    outcome = await runCheck(far, ports);
  }
  return { isSuperseded: outcome.type === "deposed", record, isDamaged };
}
