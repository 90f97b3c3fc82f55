/*
 * Checks that each journal could be replayed.
 *
 * A read that races the writer may miss an entry and see a later one. But the missed entry was complete before the later one began. So A5 has
 * one more condition here: a second read must fail at the same place.
 */
import { hexId, HoldfastError, isError } from "@holdfast/environment/internal";
import { isUnreadableJournal, JournalDamagedError, verifyJournal } from "@holdfast/item-store/internal";
import { MemberRecord } from "@holdfast/volume";
import { equalBytes } from "@holdfast/wire-format/internal";
import { memberItem } from "../audit/tree-items.ts";
import { type CheckRun, RESTORE } from "../check-run.ts";
import type { MetadataCommitCopy } from "../metadata-commit-copy.ts";
import type { MetadataCommitFollower } from "../metadata-commit-follower.ts";

/** The blocks that {@link checkJournals} reads. */
export function journalBlocksOf(copy: MetadataCommitCopy): number {
  return [...membersOf(copy).values()].reduce((sum, record) => sum + blocksOf(record), 0);
}

/** Reads one journal after the other. */
export async function checkJournals(
  run: CheckRun,
  copy: MetadataCommitCopy,
  follower: MetadataCommitFollower,
): Promise<void> {
  for (const [rid, record] of membersOf(copy)) {
    const journal = {
      device: run.device,
      fsid: copy.commit.region.fsid,
      rid,
      region: record.journal,
      sinceEpoch: record.journalEpoch,
    };
    const first = await run.attempt(() => verifyJournal(journal));
    run.counts.journals += 1;
    run.advance(blocksOf(record));
    if (!isError(first)) continue;
    const second = await run.attempt(() => verifyJournal(journal));
    if (!isError(second) || second.message !== first.message || blockOf(second) !== blockOf(first)) continue;
    const later = membersOf(await follower.newest()).get(rid);
    if (later === undefined || !equalBytes(MemberRecord.encode(later), MemberRecord.encode(record))) {
      run.counts.replaced += 1;
      continue;
    }
    const damage = isUnreadableJournal(first) ? first.cause : first;
    run.find({
      severity: "damage",
      part: "journal",
      block: blockOf(damage),
      message: `the latest writes of member ${hexId(rid)} (${record.name}) cannot be replayed: ${damage instanceof JournalDamagedError ? damage.reason : damage.message}`,
      remedy: `if that member still runs, close it cleanly, which saves them from its memory; otherwise "holdfast repair" gives up the lost writes, or ${RESTORE}`,
    });
  }
}

function membersOf(copy: MetadataCommitCopy): ReadonlyMap<bigint, MemberRecord> {
  const members = new Map<bigint, MemberRecord>();
  for (const item of copy.items("members", memberItem))
    if ("record" in item) members.set(item.rid, item.record);
  return members;
}

function blocksOf({ journal: { first, second } }: MemberRecord): number {
  return first.lengthBlocks + second.lengthBlocks;
}

function blockOf(error: Error): number | undefined {
  return error instanceof HoldfastError && "block" in error.facts ? Number(error.facts["block"]) : undefined;
}
