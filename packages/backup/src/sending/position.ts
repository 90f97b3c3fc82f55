/* Compares a volume's state with its bucket, to find the history that it writes to and the pieces that its next step builds on. */
import { type AddressClaim, claimOf, parseClaim } from "../format/claim-names.ts";
import { type History, isSide, newHistory, parseHistory, parseMoment, type Piece } from "../format/names.ts";
import type { BucketAccess } from "../format/piece-file.ts";
import { lastFork } from "../history/branches.ts";
import { Chains, listAll, listTail } from "../history/chains.ts";
import { listClaims } from "../history/claims.ts";
import { describe, readClaim } from "../history/origins.ts";
import { type FileIdentity, identityOf, type SenderState, type Sent } from "../history/sender-state.ts";
import { endOf, type HistoryEnd, type Survey, surveyAddress } from "../history/survey.ts";
import { foreignError } from "./conflicts.ts";
import { ownClaim, type Situation, type Standing, standingOf, successorOf } from "./standing.ts";

/** The history, claim and chain to which the next piece is added. */
interface Place {
  readonly history: History;
  /** The claim that numbers the moments. A database without the address has none if it cannot send its last writes. */
  readonly claim: AddressClaim | undefined;
  /** The pieces that lead to the last moment that was sent. If it is empty, the next piece must be a base. */
  chain: readonly Piece[];
  /** The full copies of the database in this history, oldest first. */
  bases: readonly Piece[];
}

/** A volume's relation to its bucket: where its next piece goes, and whether it owns the address. */
export interface Position extends Place {
  readonly survey: Survey;
  readonly claims: readonly AddressClaim[];
  readonly file: FileIdentity;
  readonly standing: Standing;
  /**
   * For messages: the host and the last write of the other database, if this one is in conflict with another over the
   * backup's address.
   */
  readonly other?: string | undefined;
  /** The bytes sent since the chain's base. Present once this sender has sent a step from this position. */
  sent?: Sent | undefined;
}

type Findings = Situation & Survey;

/**
 * Finds the volume's position in the bucket, without writing anything.
 *
 * @throws {@link BackupError} `ERR_HOLDFAST_BACKUP_CONFLICT` if the bucket belongs to another database.
 */
export async function findPosition(access: BucketAccess, state: SenderState, url: string): Promise<Position> {
  const claims = await listClaims(access, parseClaim(state.claim)?.number);
  const [survey, file] = [await surveyAddress(access), await identityOf(url)];
  const found: Findings = { ...survey, state, claims };
  if (isForeign(found)) throw foreignError(access, await describeOther(access, found), url);
  const standing = standingOf(found);
  const common = { survey, claims, file, standing };
  const place = await mainPlace(access, found);
  if (standing === "owner") return { ...common, ...place };
  // Without the address, a database sends only under a claim that another database has outnumbered. Under the highest
  // claim, a clone may be sending.
  const branch =
    standing === "behind" && survey.main ? await branchPlace(access, found, survey.main) : undefined;
  const maySend = standing === "lost" ? successorOf(found) !== undefined : branch !== undefined;
  const isUnclaimed = standing === "lost" && claims[0]?.name === state.claim;
  return {
    ...common,
    ...(branch ?? place),
    ...(!maySend && { claim: undefined }),
    other: isUnclaimed ? undefined : await describeOther(access, found, standing),
  };
}

/** Describes the other database for a message: the one that has sent the last moment, or that has claimed since. */
async function describeOther(
  access: BucketAccess,
  { main, claims }: Findings,
  standing?: Standing,
): Promise<string> {
  if (standing === "lost" || main === undefined) return describe(await readClaim(access, claims[0]));
  const claim = claims.find(
    ({ number, owner }) => number === claimOf(main.stored) && owner === main.stored?.owner,
  );
  return describe(await readClaim(access, claim), main.newest);
}

function isForeign(found: Findings): boolean {
  const { state, histories } = found;
  const own = parseHistory(state.history);
  const relatives = new Set([own?.id, (own?.link ?? state.link)?.parent]);
  return (
    histories.length > 0 && ownClaim(found) === undefined && !histories.some(({ id }) => relatives.has(id))
  );
}

function listedOwn({ histories, state }: Findings): History | undefined {
  return histories.find(({ name }) => name === state.history);
}

async function mainPlace(access: BucketAccess, found: Findings): Promise<Place> {
  const { state, histories, main } = found;
  const [claim, listed, own] = [ownClaim(found), listedOwn(found), parseHistory(state.history)];
  if (listed !== undefined) {
    const { tail } = main?.history === listed ? main : await endOf(access, listed);
    const moment = parseMoment(state.moment);
    const pieces =
      moment === undefined || new Chains(tail).reaches(moment) ? tail : await listAll(access, listed);
    const bases = pieces.filter(({ level }) => level === "base");
    return { history: listed, claim, chain: new Chains(pieces).to(moment), bases };
  }
  // A history that this volume has begun is reused even if the bucket does not list it, because the full copy from an
  // earlier attempt may still arrive.
  const isBegun = own !== undefined && state.copy !== "declared" && !isSide(own.link);
  const history = isBegun ? own : newHistory(histories, main && state.link, state.restoredMs);
  return { history, claim, chain: [], bases: [] };
}

/**
 * Where a superseded database can continue as a branch, which needs no full copy; undefined if it cannot. The branch
 * must begin at the last change of owner, where a restore looks for branches, and build on the newest base, which is not
 * pruned soon.
 */
async function branchPlace(
  access: BucketAccess,
  found: Findings,
  main: HistoryEnd,
): Promise<Place | undefined> {
  const [claim, moment, { history }] = [ownClaim(found), parseMoment(found.state.moment), main];
  if (
    claim === undefined ||
    moment === undefined ||
    history !== listedOwn(found) ||
    claim.owner === main.stored?.owner
  )
    return undefined;
  const from = (await lastFork(access, main, found.claims))?.from;
  const isAtFork = from !== undefined && from.number <= Math.max(moment.number, found.state.lastNumber ?? 0);
  if (!isAtFork || claim.number >= claimOf(main.stored)) return undefined;
  const chain = new Chains(await listTail(access, history, moment.number)).to(moment);
  const base = main.tail.findLast(({ level }) => level === "base");
  return base !== undefined && chain[0]?.key === base.key ? { history, claim, chain, bases: [] } : undefined;
}
