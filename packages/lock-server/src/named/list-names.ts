/* Lists as many holders and waiters as one answer can carry. */
import { utf8 } from "@holdfast/environment";
import type { ListedLock, LockList, LockParty } from "@holdfast/lock-protocol";
import { NAMED_LOCK_LIMITS, wireDuration } from "@holdfast/lock-protocol/stable";
import type { Acquisition, NameEntry } from "./acquisition.ts";

/** The part of a frame that is left beside the longest cycles. */
const LIST_BYTES_MAX = 700_000;

/** The most that a party or a lock takes beside its name. */
const PARTY_BYTES = 40;
const LOCK_BYTES = 10;

/** The locks whose names begin with `prefix`. Earlier entries have precedence. */
export function listNames(
  entries: Iterable<NameEntry>,
  prefix: string,
  now: number,
): Pick<LockList, "locks" | "omittedCount"> {
  const locks: ListedLock[] = [];
  let sizeBytes = 0;
  let listedCount = 0;
  let totalCount = 0;
  for (const { name, holders, waiters } of entries) {
    if (!name.startsWith(prefix)) continue;
    totalCount += holders.size + waiters.size;
    if (isFull()) continue;
    locks.push({ name, holders: partiesOf(holders), waiters: partiesOf(waiters) });
    sizeBytes += LOCK_BYTES + utf8.encode(name).length;
  }
  return {
    locks: locks.toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    omittedCount: totalCount - listedCount,
  };

  function isFull(): boolean {
    return sizeBytes >= LIST_BYTES_MAX || listedCount === NAMED_LOCK_LIMITS.listed;
  }

  function partiesOf(acquisitions: Iterable<Acquisition>): readonly LockParty[] {
    const parties: LockParty[] = [];
    for (const { acquirer, mode, token, sinceMs } of acquisitions) {
      if (isFull()) break;
      parties.push({
        rid: acquirer.rid,
        member: acquirer.member,
        mode,
        token,
        forMs: wireDuration(now - sinceMs),
      });
      sizeBytes += PARTY_BYTES + utf8.encode(acquirer.member).length;
      listedCount += 1;
    }
    return parties;
  }
}
