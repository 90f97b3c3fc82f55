/* The processes that an upgrade of the format would lock out. */
import {
  FORMAT_VERSION,
  type MemberProcess,
  type MemberRecords,
  OLDER_PROCESSES_LENGTH_MAX,
} from "@holdfast/volume/internal";

/** A member, or an evicted one whose end is not confirmed, that does not accept the format of this release. */
export interface OlderProcess extends MemberProcess {
  readonly name: string;
  readonly isEvicted: boolean;
}

/** An evicted process counts, because it may only be paused or cut off. */
export async function olderProcessesOf(members: MemberRecords): Promise<readonly OlderProcess[]> {
  const older: OlderProcess[] = [];
  for (const rid of await members.olderThan(FORMAT_VERSION)) {
    const [member, owner] = [await members.get(rid), await members.owner(rid)];
    const record = member ?? (owner?.evidence.kind === "none" ? owner : undefined);
    if (record !== undefined)
      older.push({ rid, name: record.name, process: record.process, isEvicted: member === undefined });
  }
  return older;
}

/** For messages. It is empty only if there is no such process. */
export function namesOf(older: readonly OlderProcess[]): string {
  const names = new Set(older.map(({ name }) => name || "a member without a name"));
  return [...names].join(", ").slice(0, OLDER_PROCESSES_LENGTH_MAX).toWellFormed();
}
