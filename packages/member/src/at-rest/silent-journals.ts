/*
 * The journals of members that are silent, but not known to have ended.
 *
 * Such a member may go on at any time, on any host, and acknowledge writes without a commit. Each of these writes is in its journal first.
 */
import {
  isEntryWritten,
  type JournalReplay,
  type ReplayedJournal,
  replayJournal,
} from "@holdfast/item-store/internal";

/** Replays journals, and notices when one of them grows afterwards. */
export class SilentJournals {
  readonly #rids: ReadonlySet<bigint>;
  readonly #checks: Map<bigint, readonly (() => Promise<boolean>)[]> = new Map();

  /** @param rids - The members that may still write. */
  constructor(rids: ReadonlySet<bigint>) {
    this.#rids = rids;
  }

  /** @throws as {@link replayJournal}. */
  async replay(journal: JournalReplay): Promise<ReplayedJournal> {
    const replayed = await replayJournal(journal);
    const checks = (replayed.nextEntries ?? []).map((next) => () => isEntryWritten(journal, next));
    if (this.#rids.has(journal.rid)) this.#checks.set(journal.rid, checks);
    return replayed;
  }

  /** False holds only if no commit is found afterwards, because a commit lets a member reuse or move its journal. */
  async haveGrown(): Promise<boolean> {
    return (await Promise.all([...this.#checks.values()].flat().map((check) => check()))).includes(true);
  }
}
