/*
 * The newest record of a device without a server. A reader can use it without an election.
 *
 * Its server has resigned, and no later term is announced. The record's data changes only after a candidate has won a later term, and the
 * announcement comes before that. So a reader checks again after reading. If there is still no announcement, the data did not change during
 * the read.
 */
import { countIds } from "../block-reading.ts";
import type { CommitRecord } from "../commit-record.ts";
import { firstTerm, type QuorumRegion } from "../region.ts";
import { withExtents } from "../term-limits.ts";
import type { IoPorts } from "./block-io.ts";
import { findNewest } from "./newest-record.ts";
import { readTermStatus } from "./term-status.ts";

/** The newest record, if its server has resigned and there is no candidate. Undefined otherwise, or if it is damaged. */
export async function readRestingRecord(
  region: QuorumRegion,
  ports: IoPorts,
): Promise<CommitRecord | undefined> {
  const finding = await findNewest({ region, nextId: countIds(), from: firstTerm(region) }, ports);
  if (finding?.type !== "found" || finding.record.address !== "") return undefined;
  return (await isStillResting(region, ports, finding.record)) ? finding.record : undefined;
}

/** True if that record is the newest still, and no later term was announced when this was called. */
export async function isStillResting(
  region: QuorumRegion,
  ports: IoPorts,
  { term, seq, terms }: Pick<CommitRecord, "term" | "seq" | "terms">,
): Promise<boolean> {
  const { isSuperseded, isDamaged, record } = await readTermStatus(withExtents(region, terms), ports, term);
  return !isSuperseded && !isDamaged && record?.seq === seq;
}
