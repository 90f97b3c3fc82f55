/* The errors of a database that is in conflict with another one at the same address. Each names the other, and the ways on. */
import { pathOperand, suggestedCommand } from "@holdfast/environment/internal";
import { BackupError } from "@holdfast/member";
import { locationOf } from "@holdfast/monitoring";
import type { History, Piece } from "../format/names.ts";
import type { BucketAccess } from "../format/piece-file.ts";
import { branchId } from "../history/branches.ts";
import type { Standing } from "./standing.ts";

/** What a message tells of a database's position. */
interface Place {
  readonly standing: Standing;
  readonly history: History;
  readonly chain: readonly Piece[];
  readonly other?: string | undefined;
}

/** The backup has a change that the volume lacks. */
export class BehindError extends BackupError {
  static override readonly name: string = "BehindError";

  constructor(access: BucketAccess, other: string | undefined, url: string) {
    const [{ address }, location] = [access.bucket, pathOperand(access.location ?? locationOf(url))];
    const restore = suggestedCommand(["holdfast", "restore", address, location, "--force"]);
    super(
      "ERR_HOLDFAST_BACKUP_CONFLICT",
      `${location} lacks changes that another database ${other} has sent to ${address}. To keep the state of the backup, and lose that of this database, run \`${restore}\`. To keep the state of this database, ${takeOverAdvice(access, url)}`,
    );
  }
}

/** The error that tells why a restore may leave out this database's writes. Undefined if it owns the address. */
export function conflictOf(access: BucketAccess, position: Place, url: string): BackupError | undefined {
  const [{ address }, { standing, history, chain, other }] = [access.bucket, position];
  const last = chain.at(-1)?.to;
  if (standing === "owner") return undefined;
  if (standing === "copy")
    return conflict(
      `this database is a copy, and is not backed up, because another database ${other} owns ${address}. To use it as a copy, open it with restoreOnly, or without the option backup. If people are to use this one, ${takeOverAdvice(access, url)}`,
    );
  if (standing === "lost")
    return conflict(
      `this database has left ${address} to another database${other === undefined ? "" : ` ${other}`}, so it has ended. It goes on if that one ends without a change`,
    );
  const way =
    last === undefined
      ? "does not give this one"
      : `gives its state only with --history ${branchId(history, last)}`;
  return conflict(
    `another database ${other} owns ${address}, so this one has ended, and a restore ${way}. If a deploy has replaced this one, stop it. Otherwise ${takeOverAdvice(access, url)}`,
  );
}

export function foreignError(access: BucketAccess, other: string, url: string): BackupError {
  return conflict(
    `${access.bucket.address} holds the backup of another database ${other}, so this one needs another address. If this one is to replace it, ${takeOverAdvice(access, url)}`,
  );
}

function takeOverAdvice({ bucket }: BucketAccess, url: string): string {
  const words = ["holdfast", "backup", pathOperand(locationOf(url)), bucket.address, "--take-over"];
  return `stop the other, and run \`${suggestedCommand(words)}\``;
}

function conflict(message: string): BackupError {
  return new BackupError("ERR_HOLDFAST_BACKUP_CONFLICT", message);
}
