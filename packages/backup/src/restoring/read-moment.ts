/* Reads the moment that was asked for, or fails and names the newest earlier one that can be read. It never gives another moment. */
import type { Logger } from "@holdfast/environment";
import { BackupError } from "@holdfast/member";
import { type History, isBlobKey, type Moment, momentOfKey, type Piece } from "../format/names.ts";
import { type BucketAccess, DamagedFileError } from "../format/piece-file.ts";
import { bytesOf, Chains, listAll, listTail, momentsOf } from "../history/chains.ts";
import type { SenderState } from "../history/sender-state.ts";
import { backupStream } from "./backup-stream.ts";
import { chooseHistory, isoTime, type MomentChoice } from "./choose-history.ts";

/** A moment as the bytes of a backup file. */
export interface FoundMoment {
  readonly timeMs: number;
  /** The size of its pieces, without the data of large objects. */
  readonly storedBytes: number;
  /** Each call reads the moment from the bucket. */
  readonly read: () => AsyncIterable<Uint8Array>;
  /** The state with which a volume that is restored from it continues the backup. */
  readonly senderState: string;
}

/**
 * Runs `use` with a moment. If a file turns out to be damaged and other pieces lead to the same moment, `use` runs again.
 *
 * @returns Undefined if the bucket holds no backup.
 * @throws {@link BackupError} `ERR_HOLDFAST_BACKUP_DAMAGED`, or `ERR_HOLDFAST_BACKUP_MISSING` if no moment is that old.
 */
export async function withMoment<T>(
  access: BucketAccess & { readonly log: Logger },
  choice: MomentChoice,
  use: (moment: FoundMoment) => Promise<T>,
): Promise<T | undefined> {
  const chosen = await chooseHistory(access, choice, access.log);
  if (chosen === undefined) return undefined;
  const { lineage, link } = chosen;
  const { history, moment, tail } = await findMoment(access, lineage, choice.atMs);
  // The history may have grown since it was chosen.
  const after = history.id === link.parent ? Math.max(link.after, moment.number) : link.after;
  const senderState = JSON.stringify({ link: { ...link, after } } satisfies SenderState);
  const damage: DamagedFileError[] = [];
  for (let chain = new Chains(tail).to(moment); ; chain = []) {
    if (chain.length === 0)
      chain = new Chains(intact(await listAll(access, history, moment.number), damage)).to(moment);
    if (chain.length === 0) break;
    try {
      const result = await use({
        timeMs: moment.timeMs,
        storedBytes: bytesOf(chain),
        read: backupStream.bind(undefined, access, chain),
        senderState,
      });
      for (const err of damage)
        access.log.warn(
          { event: "backup.file-bypassed", err },
          "a file of the backup cannot be read, but other files gave the same moment",
        );
      return result;
    } catch (error) {
      if (!(error instanceof DamagedFileError)) throw error;
      damage.push(error);
    }
  }
  const [cause] = damage;
  const earlier = await newestReadable(access, lineage.slice(lineage.indexOf(history)), {
    before: moment.number,
    damage,
  });
  const way =
    earlier &&
    `--at ${isoTime(earlier.timeMs)}${choice.history === undefined ? "" : ` --history ${choice.history}`}`;
  throw new BackupError(
    "ERR_HOLDFAST_BACKUP_DAMAGED",
    `the moment ${isoTime(moment.timeMs)} of ${access.bucket.address} cannot be restored: ${cause?.message ?? "a file that leads to it is missing"}. ` +
      (way === undefined
        ? "No earlier moment can be restored either"
        : `"holdfast restore" gives the newest intact moment before it with ${way}`),
    cause && { cause },
  );
}

async function findMoment(
  access: BucketAccess,
  lineage: readonly History[],
  atMs: number = Infinity,
): Promise<{ readonly history: History; readonly moment: Moment; readonly tail: readonly Piece[] }> {
  let oldest: Moment | undefined;
  for (const history of lineage) {
    const tail = await listTail(access, history, atMs);
    const moments = momentsOf(tail);
    const moment = moments.findLast(({ timeMs }) => timeMs <= atMs);
    if (moment !== undefined) return { history, moment, tail };
    oldest = moments[0];
    // The history had begun by then, so that time is pruned, and the parent's last moment is not its state.
    if (oldest === undefined || (history.createdMs <= atMs && !isFirstMoment(history, oldest))) break;
  }
  const { address } = access.bucket;
  if (oldest === undefined)
    throw new BackupError(
      "ERR_HOLDFAST_BACKUP_DAMAGED",
      `a history in ${address} has no file that this release can read`,
    );
  throw new BackupError(
    "ERR_HOLDFAST_BACKUP_MISSING",
    `${address} has no moment for ${isoTime(atMs)}: the next one is ${isoTime(oldest.timeMs)}`,
  );
}

/** A restored volume numbers its moments from 1, and a moved one goes on with the numbers of its parent. */
function isFirstMoment({ link }: History, { number }: Moment): boolean {
  return number === 1 || number - 1 === link?.after;
}

/** Reads the moment that it names, so that the advice works. */
async function newestReadable(
  access: BucketAccess,
  lineage: readonly History[],
  { before, damage }: { readonly before: number; readonly damage: DamagedFileError[] },
): Promise<Moment | undefined> {
  for (const [index, history] of lineage.entries()) {
    const pieces = await listAll(access, history, index === 0 ? before - 1 : Infinity);
    for (;;) {
      const chains = new Chains(intact(pieces, damage));
      const moment = momentsOf(pieces).findLast((each) => chains.reaches(each));
      if (moment === undefined) break;
      try {
        for await (const bytes of backupStream(access, chains.to(moment))) void bytes;
        return moment;
      } catch (error) {
        if (!(error instanceof DamagedFileError)) throw error;
        damage.push(error);
      }
    }
    damage.length = 0;
  }
  return undefined;
}

/** A blob that one moment needs is needed by all moments since it was sent. */
function intact(pieces: readonly Piece[], damage: readonly DamagedFileError[]): readonly Piece[] {
  const keys = new Set(damage.map(({ key }) => key));
  const firstLost = Math.min(...[...keys].filter(isBlobKey).map((key) => momentOfKey(key)?.number ?? 0));
  return pieces.filter(({ key, to }) => !keys.has(key) && to.number < firstLost);
}
