/*
 * One row for one process. A program whose server runs in a thread has two members, and each holds blocks of its own.
 *
 * The records do not link the two, so they are paired by what they show. That is only for people: each member is fenced by its own id.
 */

/** What a list shows of a member or a former member. */
interface Listed {
  readonly rid: bigint;
  readonly name: string;
  readonly hostName: string;
  readonly pid: number;
  readonly blocks: number;
  /** When it was given up, if the list shows that. */
  readonly sinceMs?: bigint;
}

/** The first member of a process, with the ids and the blocks of both. */
export type ProcessRow<T> = T & { readonly rids: readonly bigint[] };

/** The members of one process are given up together. A restarted container has the same name and process id, but a later time. */
const TOGETHER_MS = 2000;

/** The rows with the most blocks first. Members for which `noteOf` differs stay apart. */
export function processRows<T extends Listed>(
  members: readonly T[],
  noteOf: (member: T) => string,
): readonly ProcessRow<T>[] {
  const rows: ProcessRow<T>[] = [];
  for (const member of members) {
    const at = rows.findIndex(
      (row) => row.rids.length === 1 && isSameProcess(row, member) && noteOf(row) === noteOf(member),
    );
    const row = rows[at];
    if (row === undefined) rows.push({ ...member, rids: [member.rid] });
    else rows[at] = { ...row, rids: [row.rid, member.rid], blocks: row.blocks + member.blocks };
  }
  return rows.sort((a, b) => b.blocks - a.blocks);
}

function isSameProcess(first: Listed, second: Listed): boolean {
  const apartMs = Math.abs(Number((first.sinceMs ?? 0n) - (second.sinceMs ?? 0n)));
  const fields = ["name", "hostName", "pid"] as const;
  return first.pid !== 0 && apartMs <= TOGETHER_MS && fields.every((field) => first[field] === second[field]);
}
