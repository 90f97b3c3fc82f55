/*
 * A take-over: a person makes a database the owner of an address. The new history is linked to that database's previous
 * history, so a restore to an earlier time gives that database's state.
 */
import { BackupError } from "@holdfast/member";
import { claimOf, newOwner, parseClaim } from "../format/claim-names.ts";
import { parseHistory } from "../format/names.ts";
import type { BucketAccess } from "../format/piece-file.ts";
import { takeClaim } from "./claims.ts";
import type { SenderState } from "./sender-state.ts";
import { endOf, surveyAddress } from "./survey.ts";

/**
 * Claims the address, and returns the state with which the next sender begins a new history.
 *
 * @param isOfRestore - If true, the call fails if another database has sent data since the restore's claim, because this database
 * would lack that data.
 */
export async function takeOver(
  access: BucketAccess,
  former: SenderState,
  isOfRestore: boolean,
): Promise<SenderState> {
  const above = claimOf((await surveyAddress(access)).main?.newest);
  const { name: claim } = await takeClaim(access, {
    owner: newOwner(),
    above,
    wish: undefined,
  });
  const { main, histories } = await surveyAddress(access);
  if (isOfRestore && claimOf(main?.stored) > (parseClaim(former.claim)?.number ?? 0))
    throw new BackupError(
      "ERR_HOLDFAST_BACKUP_CONFLICT",
      `another database has sent data to ${access.bucket.address} since the restore, and this one lacks it`,
    );
  const own = parseHistory(former.history);
  const origin = [
    former.link,
    own && { parent: own.id, after: former.lastNumber ?? 0 },
    // The candidates for the new history's parent are tried in order. This database's own history is not listed if its
    // first full copy has not arrived, so that history's parent comes next.
    own?.link,
    main && { parent: main.history.id, after: main.newest?.number ?? 0 },
  ].find((link) => histories.some(({ id }) => id === link?.parent));
  const { keepMs, copy } = former;
  return { keepMs, claim, copy: copy && "separate", link: origin && { ...origin, kind: "replaces" } };
}

/** True for the database that has sent the last data of this history, or that has its newest moment. */
export async function isEndOf(access: BucketAccess, state: SenderState, id: string): Promise<boolean> {
  const own = parseHistory(state.history);
  if (own?.id !== id) return false;
  const { newest, stored } = await endOf(access, own);
  const isSender = state.restoredMs === undefined && stored?.owner === parseClaim(state.claim)?.owner;
  return newest !== undefined && (isSender || newest.name === state.moment);
}
