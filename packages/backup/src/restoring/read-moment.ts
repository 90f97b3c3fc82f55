/* Reads the moment that was asked for, or fails and names the newest earlier one that can be read. It never gives another moment. */
import { type Logger, SILENT_LOGGER } from "@holdfast/environment";
import { encodeJson, unlessError } from "@holdfast/environment/internal";
import { BackupError, type Member, type RestoreEnd } from "@holdfast/member/internal";
import { nodeClock } from "@holdfast/platform-node/internal";
import type { MomentOutline } from "@holdfast/volume-node";
import { readVolumeFacts } from "../format/catalog.ts";
import { claimOf } from "../format/claim-names.ts";
import { type History, isBlobKey, isoTime, type Moment, momentOfKey, type Piece } from "../format/names.ts";
import { type BucketAccess, DamagedFileError } from "../format/piece-file.ts";
import { targetOf } from "../format/target.ts";
import { branchTest } from "../history/branches.ts";
import { Chains, listAll, listLevel, listTail, momentsOf } from "../history/chains.ts";
import { stepsSince } from "../history/changes.ts";
import { lastInherited } from "../history/lineage.ts";
import type { SenderState } from "../history/sender-state.ts";
import { backupStream } from "./backup-stream.ts";
import { chooseHistory, type ChosenHistory, type MomentChoice } from "./choose-history.ts";
import { findMoment } from "./find-moment.ts";
import { addSteps } from "./last-steps.ts";
import { type MomentCatalog, outlineOf } from "./moment-outline.ts";
import { RestoreClaim } from "./restore-claim.ts";

/** A moment that was found in a continuous backup, and that can be read as the bytes of an ordinary backup file. */
export interface FoundMoment {
  readonly timeMs: number;
  /** Each call reads the moment from the bucket. It calls `onOutline` before the first bytes. */
  readonly read: (onOutline?: (outline: MomentOutline) => void) => AsyncIterable<Uint8Array>;
  /** The state with which a volume that is restored from it continues the backup. */
  readonly senderState: string;
  /** Present for a draft. It must be called once the volume is filled, and changes `timeMs` and `claim`. */
  readonly finish?: (member: Member) => Promise<RestoreEnd>;
  /** The name of the claim that this restore has written. */
  readonly claim: string | undefined;
}

/** A sender with a very short `keepMs` may prune each moment before it is read. */
const ATTEMPTS_MAX = 8;

const OUTDATED = Symbol("outdated");

/** The last steps of the owner cannot be added to a draft, so the restore begins again. */
class DraftOutdatedError extends Error {}

/** One attempt to restore. A draft is read before its claim. */
interface Attempt {
  readonly choice: MomentChoice;
  readonly chosen: ChosenHistory;
  readonly restoredMs: number;
  readonly claim: RestoreClaim;
  readonly isDraft: boolean;
}

/**
 * Runs `use` with the chosen moment of a backup. `use` runs again if a file turns out to be damaged and other files
 * lead to the same moment, or if the newest moment is pruned meanwhile. If another database has sent a file under a
 * higher claim than this restore's, the restore claims the address again.
 *
 * @returns Undefined if the bucket holds no backup.
 * @throws {@link BackupError} `ERR_HOLDFAST_BACKUP_DAMAGED`, or `ERR_HOLDFAST_BACKUP_MISSING` if no moment is that old.
 */
export async function withMoment<T>(
  access: BucketAccess & { readonly log: Logger },
  choice: MomentChoice,
  use: (moment: FoundMoment) => Promise<T>,
): Promise<T | undefined> {
  // A restore of a chosen time or history first looks for that moment without claiming the backup's address. So a
  // restore that is refused does not take the address from its owner.
  if (choice.claims === true && (choice.atMs ?? choice.history) !== undefined) {
    const chosen = await chooseHistory(access, { ...choice, claims: false }, SILENT_LOGGER);
    if (chosen !== undefined) await findMoment(access, chosen, choice);
  }
  for (let count = 1; count <= ATTEMPTS_MAX; count += 1) {
    const restoredMs = Math.floor(nodeClock.wallMs());
    const claim = new RestoreClaim(access, choice);
    const attempt = (chosen: ChosenHistory, isDraft: boolean): Promise<T | typeof OUTDATED> =>
      attemptMoment(access, { choice, chosen, restoredMs, claim, isDraft }, use);
    let result: T | typeof OUTDATED = OUTDATED;
    try {
      const early = (await claim.needsDraft()) ? await chooseHistory(access, {}, SILENT_LOGGER) : undefined;
      if (early !== undefined) result = await attempt(early, true);
      const chosen = await claim.choose();
      if (chosen === undefined) return undefined;
      if (result === OUTDATED) result = await attempt(chosen, false);
    } finally {
      await claim.end({ isUsed: result !== OUTDATED });
    }
    if (result !== OUTDATED) return result;
  }
  throw new BackupError(
    "ERR_HOLDFAST_BACKUP_UNAVAILABLE",
    `the moments of ${access.bucket.address} are pruned faster than they can be read: stop the sender, or raise its keepMs`,
  );
}

async function attemptMoment<T>(
  access: BucketAccess & { readonly log: Logger },
  { choice, chosen, restoredMs, claim, isDraft }: Attempt,
  use: (moment: FoundMoment) => Promise<T>,
): Promise<T | typeof OUTDATED> {
  const { lineage, main } = chosen;
  const { history, moment, pieces } = await findMoment(access, chosen, choice);
  // Since this restore claimed the backup's address, another database has sent the found moment under a higher claim.
  // The restore starts again: otherwise the restored database would number its moments within that claim, and displace
  // the other database's confirmed ones.
  if (claimOf(moment) > (chosen.claim?.number ?? Infinity)) return OUTDATED;
  const [youngest = history] = lineage;
  const keepMs = await lastKeepMs(access, history === youngest ? pieces : await listTail(access, youngest));
  // The history may have grown since it was chosen.
  const after = Math.max(main.newest?.number ?? 0, history === main.history ? moment.number : 0);
  const isNewest = choice.atMs === undefined && choice.history === undefined;
  const start: SenderState = {
    history: history.name,
    moment: moment.name,
    lastNumber: moment.number,
    restoredMs,
    // A database that is restored from a chosen moment counts as a copy, and gets the address only by a take-over. After
    // a restore to an earlier time, the later moments stay restorable.
    ...(!isNewest && { copy: "declared" }),
    ...(!isNewest &&
      choice.history === undefined && { link: { kind: "copies", parent: main.history.id, after } }),
  };
  const senderState = encodeJson({ ...start, claim: claim.name, keepMs } satisfies SenderState);
  const damage: DamagedFileError[] = [];
  for (let chain = new Chains(pieces).to(moment); ; chain = []) {
    if (chain.length === 0)
      chain = new Chains(intact(await listAll(access, history, moment.number), damage)).to(moment);
    if (chain.length === 0) break;
    // The restored volume continues the chain with steps only if no file was damaged. Otherwise it sends a new base.
    const claimNumber = chosen.claim?.number ?? claimOf(moment) + 1;
    const heir = isNewest && damage.length === 0 ? { ...targetOf(access.bucket), claimNumber } : undefined;
    let [catalog, timeMs]: [MomentCatalog | undefined, number] = [undefined, moment.timeMs];
    const finish = async (member: Member): Promise<RestoreEnd> => {
      const end = await finishDraft(access, { claim, start }, { member, catalog: heir && catalog });
      timeMs = end.createdMs;
      return end;
    };
    try {
      const result = await use({
        read: (onOutline) =>
          backupStream(access, chain, (found) => onOutline?.(outlineOf((catalog = found), heir))),
        senderState,
        ...(isDraft && { finish }),
        get timeMs() {
          return timeMs;
        },
        get claim() {
          return claim.name;
        },
      });
      for (const err of damage)
        access.log.warn(
          { event: "backup.file-bypassed", err },
          "a file of the backup cannot be read, but other files gave the same moment",
        );
      return result;
    } catch (error) {
      if (error instanceof DraftOutdatedError) return OUTDATED;
      if (!(error instanceof DamagedFileError)) throw error;
      damage.push(error);
    }
  }
  const atMs = chosen.branch === undefined ? (choice.atMs ?? Infinity) : 0;
  if (await isPruned(access, history, { moment, atMs })) return OUTDATED;
  const [cause] = damage;
  const ancestry = lineage.slice(lineage.indexOf(history));
  const earlier = await newestReadable(access, ancestry, { before: moment.number, damage });
  const way =
    earlier &&
    `--at ${isoTime(earlier.timeMs)}${choice.history === undefined ? "" : ` --history ${history.id}`}`;
  throw new BackupError(
    "ERR_HOLDFAST_BACKUP_DAMAGED",
    `the moment ${isoTime(moment.timeMs)} of ${access.bucket.address} cannot be restored: ${cause?.message ?? "a file that leads to it is missing"}. ` +
      (way === undefined
        ? "No earlier moment can be restored either"
        : `A backup goes on from an earlier moment only with --take-over. "holdfast restore" gives the newest intact moment before it with ${way}`),
    cause && { cause },
  );
}

/**
 * Claims the address for a draft, and adds the steps that its owner has sent since the draft's moment.
 *
 * @throws {@link DraftOutdatedError}
 */
async function finishDraft(
  access: BucketAccess,
  { claim, start }: { claim: RestoreClaim; start: SenderState },
  { member, catalog }: { readonly member: Member; readonly catalog: MomentCatalog | undefined },
): Promise<RestoreEnd> {
  const { main, claim: own } = (await claim.choose()) ?? {};
  const steps = main && (await stepsSince(access, main, start));
  const later = steps && catalog && (await addSteps(access, { member, catalog }, steps));
  const newest = main?.newest;
  if (later === undefined || own === undefined || newest === undefined || claimOf(newest) > own.number)
    throw new DraftOutdatedError();
  const state = {
    ...start,
    moment: newest.name,
    lastNumber: newest.number,
    claim: own.name,
    keepMs: later.volume.keepMs,
  };
  const { continuation } = outlineOf(later, { ...targetOf(access.bucket), claimNumber: own.number });
  return { senderState: encodeJson(state), continuation, createdMs: newest.timeMs };
}

/** The `keepMs` in the newest readable piece. Damaged pieces are skipped: the restore reports one only if it needs that piece. */
async function lastKeepMs(access: BucketAccess, pieces: readonly Piece[]): Promise<number | undefined> {
  for (const piece of pieces.toSorted((a, b) => b.to.number - a.to.number)) {
    const facts = await unlessError(readVolumeFacts(access, piece), "ERR_HOLDFAST_BACKUP_DAMAGED");
    if (facts !== undefined) return facts.keepMs;
  }
  return undefined;
}

/**
 * True if the moment may have been pruned since the listing: there is a later base, which is now the oldest one or is a
 * better match for `atMs`.
 */
async function isPruned(
  access: BucketAccess,
  history: History,
  { moment, atMs }: { readonly moment: Moment; readonly atMs: number },
): Promise<boolean> {
  let isFirst = true;
  for await (const { to } of listLevel(access, history, { level: "base" })) {
    if (to.number > moment.number) return isFirst || (to.timeMs >= moment.timeMs && to.timeMs <= atMs);
    isFirst = false;
  }
  return false;
}

/** The newest earlier moment that can be restored. It is read completely, so that the advice in the error is sure to work. */
async function newestReadable(
  access: BucketAccess,
  lineage: readonly History[],
  { before, damage }: { readonly before: number; readonly damage: DamagedFileError[] },
): Promise<Moment | undefined> {
  for (const [index, history] of lineage.entries()) {
    const last = lastInherited(history, lineage);
    const listed = await listAll(access, history, last);
    const isOnBranch = branchTest(listed, last);
    const pieces = listed.filter(({ to }) => (index > 0 || to.number < before) && !isOnBranch(to));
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

/**
 * The backup files that can still be used despite the damaged ones. A damaged large object (blob) rules out all moments
 * since it was sent.
 */
function intact(pieces: readonly Piece[], damage: readonly DamagedFileError[]): readonly Piece[] {
  const keys = new Set(damage.map(({ key }) => key));
  const firstLost = Math.min(...[...keys].filter(isBlobKey).map((key) => momentOfKey(key)?.number ?? 0));
  return pieces.filter(({ key, to }) => !keys.has(key) && to.number < firstLost);
}
