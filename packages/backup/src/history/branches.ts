/*
 * While two databases overlap, the superseded one goes on sending steps under its own claim. Its successor has not built on them, so they
 * are a branch of the history, which a restore gives only on request.
 */
import { type Claim, claimOf, MOMENTS_PER_CLAIM } from "../format/claim-names.ts";
import type { History, Moment, Piece } from "../format/names.ts";
import type { BucketAccess } from "../format/piece-file.ts";
import { listLevel } from "./chains.ts";

/** No deploy overlaps for longer. A superseded database that still writes by then may be the one that people use. */
export const OVERLAP_MS: number = 10 * 60_000;

/** The name under which `--history` finds the moments of one claim. */
export function branchId({ id }: History, moment: Moment): string {
  return `${id}_${claimOf(moment)}`;
}

/** Returns a test for the moments on the branches of a whole listing. */
export function branchTest(pieces: readonly Piece[]): (moment: Moment) => boolean {
  /** For each claim with a branch: the first step of the successor. */
  const forks = new Map<number, Piece>();
  const isOnBranch = (moment: Moment): boolean => isPassedOver(moment, forks.get(claimOf(moment)));
  for (const step of pieces.filter(({ level }) => level === "0").reverse())
    if (!isOnBranch(step.to))
      for (let claim = claimOf(step.from); claim < claimOf(step.to); claim += 1) forks.set(claim, step);
  return isOnBranch;
}

/** The first step under a claim, or under a later one. */
export function firstStepOf(
  access: BucketAccess,
  history: History,
  claim: number,
): Promise<Piece | undefined> {
  return stepAfter(access, history, claim * MOMENTS_PER_CLAIM);
}

/** The step with which the database of the newest moment has taken over. @param claims - Highest first. */
export function lastFork(
  access: BucketAccess,
  { history, newest }: { readonly history: History; readonly newest: Moment | undefined },
  claims: readonly Claim[],
): Promise<Piece | undefined> {
  const foreign = claims.find(({ number, owner }) => number < claimOf(newest) && owner !== newest?.owner);
  return firstStepOf(access, history, (foreign?.number ?? 0) + 1);
}

/** The first moment of the branch that a fork has left behind, if there is one. */
export async function branchAt(
  access: BucketAccess,
  history: History,
  fork: Piece | undefined,
): Promise<Moment | undefined> {
  if (fork?.from === undefined) return undefined;
  const next = await stepAfter(access, history, fork.from.number);
  return next !== undefined && isPassedOver(next.to, fork) ? next.to : undefined;
}

/** A database also passes over its own unconfirmed steps, but it sends their writes again. */
function isPassedOver({ number, owner }: Moment, fork: Piece | undefined): boolean {
  return fork?.from !== undefined && number > fork.from.number && owner !== fork.to.owner;
}

async function stepAfter(access: BucketAccess, history: History, after: number): Promise<Piece | undefined> {
  for await (const step of listLevel(access, history, { level: "0", after })) return step;
  return undefined;
}
