/* Chooses the history that a restore reads, and claims the address for a restore that will go on with it. */
import { type Logger, pathOperand } from "@holdfast/environment/internal";
import { BackupError } from "@holdfast/member";
import { type AddressClaim, claimOf, newOwner } from "../format/claim-names.ts";
import type { History } from "../format/names.ts";
import type { BucketAccess } from "../format/piece-file.ts";
import { lastBranches, listBranches, noteBranch } from "../history/branches.ts";
import { AddressTakenError, awaitVacancy, listClaims, takeClaim } from "../history/claims.ts";
import { lineageOf } from "../history/lineage.ts";
import type { Wish } from "../history/questions.ts";
import { findRivals } from "../history/rivals.ts";
import { type HistoryEnd, surveyAddress } from "../history/survey.ts";
import { checkWhole } from "./has-backup.ts";

/** The moment that a restore asks for. */
export interface MomentChoice {
  /** The last moment at or before this time, in milliseconds since 1970. By default the newest. */
  readonly atMs?: number | undefined;
  /** The id of a history or of a branch. By default the main history. */
  readonly history?: string | undefined;
  /** True if the restore claims the address before it reads. Otherwise the restore writes nothing there. */
  readonly claims?: boolean | undefined;
  /** What such a restore asks of the owner first. Without it, it takes the address at once. */
  readonly wish?: Wish | undefined;
}

/** Where a restore reads. */
export interface ChosenHistory {
  readonly main: HistoryEnd;
  /** The history and its ancestors, youngest first. */
  readonly lineage: readonly History[];
  /**
   * If the user has asked for a branch (the moments of a superseded database): the number of the claim under which they
   * were sent.
   */
  readonly branch?: number | undefined;
  readonly claim?: AddressClaim | undefined;
}

/** A restore could read the address, but could not write the claim with which it takes the address over. */
export class ClaimFailedError extends BackupError {
  static override readonly name: string = "ClaimFailedError";
}

/** Undefined if the bucket has no history. @throws {@link BackupError} `ERR_HOLDFAST_BACKUP_CONFLICT` if a person must choose. */
export async function chooseHistory(
  access: BucketAccess,
  choice: MomentChoice,
  log: Logger,
): Promise<ChosenHistory | undefined> {
  const { wish } = choice;
  let before = await surveyAddress(access);
  // The owner may still be sending its first moment.
  if (before.main === undefined && wish !== undefined) {
    await awaitVacancy(access, await listClaims(access), { wish }).catch(claimFailed);
    before = await surveyAddress(access);
  }
  if (before.main === undefined || choice.history === undefined) await checkWhole(access, before);
  if (before.main === undefined) return undefined;
  const { conflict, leftOut } = await findRivals(access, before, choice.atMs);
  const warnOf = (ids: readonly string[]): void => {
    for (const history of ids)
      log.warn(
        { event: "backup.copy-left-out", history },
        'another copy of the database has sent writes that are not restored; "holdfast restore" with --history gives that copy',
      );
  };
  const [, id, branch] = /^(.*?)(?:_(\d{1,7}))?$/.exec(choice.history ?? "") ?? [];
  const chosen = before.histories.find((history) => history.id === id);
  // These refusals come before the claim, so that a refused restore does not take the address from its owner.
  if (choice.history !== undefined && chosen === undefined)
    throw noSuchHistory(access, choice.history, before.main.history);
  if (choice.history === undefined && conflict !== undefined) throw conflict;
  const { bucket, location = "" } = access;
  const ifMoved =
    wish === "status"
      ? ["holdfast", "restore", bucket.address, pathOperand(location), "--take-over"]
      : undefined;
  const claim =
    choice.claims === true
      ? await takeClaim(access, {
          owner: newOwner(),
          above: claimOf(before.main.newest),
          wish,
          ifMoved,
        }).catch(claimFailed)
      : undefined;
  const { main = before.main, histories } = claim === undefined ? before : await surveyAddress(access);
  const lineage = lineageOf(chosen ?? main.history, histories);
  if (chosen !== undefined) {
    warnOf(leftOut.map((other) => other.id).filter((other) => other !== id));
    return { main, lineage, branch: branch === undefined ? undefined : Number(branch), claim };
  }
  const noted = (await listBranches(access, main.history)).map(({ id }) => id);
  const unnoted = (await lastBranches(access, main)).filter((id) => !noted.includes(id));
  if (claim !== undefined) for (const id of unnoted) await noteBranch(access, id);
  warnOf([...leftOut.map(({ id }) => id), ...noted, ...unnoted]);
  return { main, lineage, claim };
}

/** Throws the error of a failed claim. An error of the bucket becomes a {@link ClaimFailedError} with the same code and message. */
function claimFailed(cause: unknown): never {
  if (cause instanceof AddressTakenError) throw new BackupError(cause.code, cause.message);
  throw cause instanceof BackupError ? new ClaimFailedError(cause.code, cause.message, { cause }) : cause;
}

/** The refusal of an id that the address does not have. */
export function noSuchHistory({ bucket }: BucketAccess, id: string, main: History): BackupError {
  return new BackupError(
    "ERR_HOLDFAST_BACKUP_MISSING",
    `${bucket.address} has no history ${JSON.stringify(id)}; its main one is ${main.id}`,
  );
}
