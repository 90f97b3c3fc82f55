/*
 * Finds the server from the newest record (rule E9). Any process may do this. The result is only a hint, because a record does not prove
 * that it was committed. The server's greeting confirms the address, and its answers confirm the rest.
 */
import { type NextId, countIds } from "../block-reading.ts";
import { type CommitRecordFinding, CommitRecordSearch } from "../commit-record-search.ts";
import type { CommitRecord } from "../commit-record.ts";
import { type QuorumRegion, firstTerm } from "../region.ts";
import { TermWalk } from "../term-walk.ts";
import { type IoPorts, type ReadPorts, runReading } from "./block-io.ts";

/**
 * Returns the newest readable record, or undefined if no record can be read.
 *
 * @param fromTerm - A term known to have been used; the search begins there, and takes two rounds of reads when it is near.
 */
export async function readNewestRecord(
  region: QuorumRegion,
  ports: IoPorts,
  fromTerm: bigint = firstTerm(region),
): Promise<CommitRecord | undefined> {
  const from = fromTerm >= firstTerm(region) ? fromTerm : firstTerm(region);
  const newest = await findNewest({ region, nextId: countIds(), from }, ports);
  if (newest?.type !== "corrupt") return newest?.type === "found" ? newest.record : undefined;
  let top: bigint | undefined = newest.term - 1n;
  // An election would stop at a damaged record. As a hint, an older address does no harm.
  while (top !== undefined && top >= firstTerm(region)) {
    const search: CommitRecordSearch = new CommitRecordSearch({ region: newest.region }, countIds(), top);
    await runReading(search, ports);
    const { finding } = search;
    if (finding.type === "found") return finding.record;
    top = finding.type === "corrupt" ? finding.term - 1n : undefined;
  }
  return undefined;
}

/** How far the terms are used, at the time of the call or later. */
export interface TermSurvey {
  /** The region with the extents that terms have moved to. */
  readonly region: QuorumRegion;
  /** No term above this one has a record. */
  readonly top: bigint;
  /** The highest term that is certainly touched. An unreadable term may turn out to be pristine when it is read again. */
  readonly touched: bigint;
  /** True if no candidate may go further. */
  readonly isExhausted: boolean;
}

/** Where a survey begins. */
export interface SurveyStart {
  readonly region: QuorumRegion;
  readonly nextId: NextId;
  /** A term that is known to be touched. */
  readonly from: bigint;
}

/** Finds out how far the terms are used. Undefined if nothing can be read. */
export async function surveyTerms(
  { region, nextId, from }: SurveyStart,
  ports: ReadPorts,
): Promise<TermSurvey | undefined> {
  const walk = new TermWalk({ region, from, markedUpTo: undefined }, nextId);
  await runReading(walk, ports);
  const { free, last, isBlind, isOfAnotherLap, isExhausted, marked } = walk.end;
  if (isBlind || isOfAnotherLap) return undefined;
  const top = free === undefined ? last : free - 1n;
  return { region: walk.end.region, top, touched: marked ?? firstTerm(region), isExhausted };
}

/** A search is repeated if the slots begin another lap between two reads. That does not happen more often than this. */
const SEARCHES_MAX = 4;

/** The result of a search, and its region. */
export type NewestFinding = CommitRecordFinding & Pick<TermSurvey, "region">;

/** The newest record; undefined: nothing can be read. */
export async function findNewest(start: SurveyStart, ports: IoPorts): Promise<NewestFinding | undefined> {
  let finding: NewestFinding | undefined;
  for (let searches = 0; searches < SEARCHES_MAX; searches += 1) {
    const survey = await surveyTerms(start, ports);
    if (survey === undefined) return undefined;
    const search = new CommitRecordSearch({ region: survey.region }, start.nextId, survey.top);
    await runReading(search, ports);
    finding = { ...search.finding, region: survey.region };
    if (finding.type !== "late") return finding;
  }
  return finding;
}

/** The newest record, or why there is none. Unlike {@link readNewestRecord}, it never falls back on an older one. */
export async function findCurrentRecord(
  region: QuorumRegion,
  ports: IoPorts,
  from: bigint = firstTerm(region),
): Promise<CommitRecordFinding> {
  return (await findNewest({ region, nextId: countIds(), from }, ports)) ?? { type: "blind", term: from };
}

/** True if no term is left to run for. */
export async function areTermsUsedUp(region: QuorumRegion, ports: IoPorts): Promise<boolean> {
  const survey = await surveyTerms({ region, nextId: countIds(), from: firstTerm(region) }, ports);
  return survey?.isExhausted === true;
}
