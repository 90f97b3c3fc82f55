/*
 * While two databases overlap, as in a deploy, the superseded one goes on sending steps under its own claim. Its
 * successor has not built on these steps. So they form a *branch* of the history, which a restore gives only on request.
 */
import { type AddressClaim, claimOf, MOMENTS_PER_CLAIM } from "../format/claim-names.ts";
import { type History, isProvisional, type Moment, type Piece } from "../format/names.ts";
import type { BucketAccess } from "../format/piece-file.ts";
import { firstKeptNumber, firstPiece, listLevel } from "./chains.ts";
import { listClaims, putNote } from "./claims.ts";
import type { HistoryEnd } from "./survey.ts";

/**
 * A branch is kept for this long, whatever `keepMs` is. So a
 * mistake of Friday evening can be corrected on Monday.
 */
export const GRACE_MS: number = 3 * 86_400_000;

/** The folder with one small file (a note) for each branch. Without the notes, finding the branches would need a listing of all steps. */
const BRANCHES = "branches/";

/** The name under which `--history` finds the moments of one claim. */
export function branchId({ id }: History, moment: Pick<Moment, "number">): string {
  return `${id}_${claimOf(moment)}`;
}

export function branchKey(id: string): string {
  return BRANCHES + id;
}

/** Writes the note of a branch, so that each later restore warns of the branch. */
export function noteBranch(access: BucketAccess, id: string): Promise<void> {
  return putNote(access, branchKey(id));
}

/** The noted branches of a history, with the keys of their notes. */
export async function listBranches(
  { bucket, signal }: BucketAccess,
  history: History,
): Promise<readonly { readonly id: string; readonly key: string; readonly claim: number }[]> {
  const branches = [];
  for await (const { key } of bucket.list(BRANCHES, { signal })) {
    const [id = "", own, claim] = /([\da-f]{12})_(\d{1,7})$/.exec(key) ?? [];
    if (own === history.id) branches.push({ id, key, claim: Number(claim) });
  }
  return branches;
}

/**
 * Returns a function that tells whether a moment lies on a branch.
 *
 * @param pieces - The complete listing of a history.
 * @param last - The number at which a later history continues this one. The moments that lead there are the main line,
 * even if the last of them have no program data.
 */
export function branchTest(pieces: readonly Piece[], last: number = Infinity): (moment: Moment) => boolean {
  const steps = pieces.filter(({ level }) => level === "0").reverse();
  const lastData = steps.find(({ to }) => !isProvisional(to))?.to.number ?? 0;
  const passedBy = new Set<string>();
  /**
   * By the number of a former owner's claim to the address: the first step (incremental file) that the next owner has
   * sent.
   */
  const forks = new Map<number, Piece>();
  const isOnBranch = (moment: Moment): boolean =>
    passedBy.has(moment.name) || isPassedOver(moment, forks.get(claimOf(moment)));
  const [roots, builtOn] = [rootsOf(steps), new Set<string | undefined>()];
  for (const step of steps) {
    const { from, to } = step;
    // A step to a provisional moment (one without data from a program) counts as abandoned unless a later step builds
    // on it. The newest step also counts as kept if it descends from the last moment with data, or was sent under the
    // same claim as the moment `last`.
    const isEnd =
      builtOn.size === 0 &&
      ((roots.get(to.name) ?? 0) >= lastData || claimOf(to) === claimOf({ number: last }));
    if (isProvisional(to) && !builtOn.has(to.name) && !isEnd) passedBy.add(to.name);
    if (isOnBranch(to)) continue;
    builtOn.add(from?.name);
    for (let claim = claimOf(from); claim < claimOf(to); claim += 1) forks.set(claim, step);
  }
  return isOnBranch;
}

/**
 * The incremental files of superseded databases (branches) that pruning must keep. A branch is kept if it has data from
 * a program, and was written or was superseded within the last `GRACE_MS`. The time at which it was superseded is by
 * the successor's clock.
 */
export function recentBranchSteps(pieces: readonly Piece[], nowMs: number): readonly Piece[] {
  const [isOnBranch, needed] = [branchTest(pieces), new Set<string | undefined>()];
  const isRecent = ({ timeMs }: Moment): boolean => Math.abs(nowMs - timeMs) < GRACE_MS;
  const steps: Piece[] = [];
  let isPassedLately = false;
  for (const step of pieces.filter(({ level }) => level === "0").reverse()) {
    const { from, to } = step;
    if (!isOnBranch(to)) isPassedLately = isProvisional(to) ? isPassedLately : isRecent(to);
    else if (needed.has(to.name) || (!isProvisional(to) && (isPassedLately || isRecent(to)))) {
      needed.add(from?.name);
      steps.push(step);
    }
  }
  return steps;
}

/**
 * The *fork* of the last change of owner: the step by which the database that sent the last data continued from an
 * earlier owner's moment. @param claims - Highest first.
 */
export async function lastFork(
  access: BucketAccess,
  { history, stored }: HistoryEnd,
  claims: readonly AddressClaim[],
): Promise<Piece | undefined> {
  const peek = (claim: number): Promise<Piece | undefined> =>
    firstPiece(access, history, { level: "0", after: claim * MOMENTS_PER_CLAIM, isPeek: true });
  let fork = await peek(lastForeignClaim(stored, claims) + 1);
  // Several databases in a row may have claimed the address without storing any data, as failed deploys do. Their steps
  // are followed back to the last owner that stored data.
  for (let left = claims.length; left > 0 && isProvisional(fork?.from); left -= 1)
    fork = await peek(claimOf(fork?.from));
  return fork;
}

/**
 * The ids of the branches that the last change of owner has caused. They may have no note, because their senders may
 * have ended before they noticed the change.
 */
export async function lastBranches(access: BucketAccess, end: HistoryEnd): Promise<readonly string[]> {
  const { history, stored, tail } = end;
  const claims = await listClaims(access, claimOf({ number: firstKeptNumber(tail) }));
  const [from, lastClaim] = [(await lastFork(access, end, claims))?.from, lastForeignClaim(stored, claims)];
  const ids: string[] = [];
  for (let after = from?.number; after !== undefined;) {
    const steps = listLevel(access, history, { level: "0", after, isPeek: true });
    after = undefined;
    for await (const { to } of steps) {
      if (claimOf(to) > lastClaim) break;
      if (isProvisional(to) || to.owner === stored?.owner) continue;
      ids.push(branchId(history, to));
      if (claimOf(to) < lastClaim) after = (claimOf(to) + 1) * MOMENTS_PER_CLAIM;
      break;
    }
  }
  return ids;
}

/** The number of the highest claim that is below this moment's claim and belongs to another database; 0 if there is none. */
function lastForeignClaim(moment: Moment | undefined, claims: readonly AddressClaim[]): number {
  return claims.find(({ number, owner }) => number < claimOf(moment) && owner !== moment?.owner)?.number ?? 0;
}

/**
 * True if the successor's first step, `fork`, builds on an earlier moment than this one. A database also bypasses its
 * own unconfirmed steps, but those are no branch, because it sends their writes again.
 */
function isPassedOver({ number, owner }: Moment, fork: Piece | undefined): boolean {
  return fork?.from !== undefined && number > fork.from.number && owner !== fork.to.owner;
}

/**
 * For each provisional moment (one without data from a program), the number of its nearest ancestor that has data.
 *
 * @param steps - Newest first.
 */
function rootsOf(steps: readonly Piece[]): ReadonlyMap<string, number> {
  const roots = new Map<string, number>();
  for (const { from, to } of steps.toReversed())
    if (from !== undefined && isProvisional(to)) roots.set(to.name, roots.get(from.name) ?? from.number);
  return roots;
}
