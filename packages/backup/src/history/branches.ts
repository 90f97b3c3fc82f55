/*
 * While two databases overlap, the superseded one goes on sending steps under its own claim. Its successor has not built on them, so they
 * are a branch of the history, which a restore gives only on request.
 */
import { type Claim, claimOf, MOMENTS_PER_CLAIM } from "../format/claim-names.ts";
import { type History, isProvisional, type Moment, type Piece } from "../format/names.ts";
import type { BucketAccess } from "../format/piece-file.ts";
import { listLevel } from "./chains.ts";
import { putNote } from "./claims.ts";
import type { HistoryEnd } from "./survey.ts";

/** No deploy overlaps for longer. A superseded database that still writes by then may be the one that people use. */
export const OVERLAP_MS: number = 10 * 60_000;

/** Pruning keeps a branch this long, whatever `keepMs` is: a deploy of Friday evening is looked at on Monday. */
const BRANCH_KEEP_MS = 3 * 86_400_000;

/** The folder with a note for each branch. The listing of a history would show them only with all its steps. */
const BRANCHES = "branches/";

/** The name under which `--history` finds the moments of one claim. */
export function branchId({ id }: History, moment: Pick<Moment, "number">): string {
  return `${id}_${claimOf(moment)}`;
}

/** Makes each later restore name a branch. */
export function noteBranch(access: BucketAccess, id: string): Promise<void> {
  return putNote(access, BRANCHES + id);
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

/** Returns a test for the moments on the branches of a whole listing. */
export function branchTest(pieces: readonly Piece[]): (moment: Moment) => boolean {
  const steps = pieces.filter(({ level }) => level === "0").reverse();
  const [lastData, passedBy] = [
    steps.find(({ to }) => !isProvisional(to))?.to.number ?? 0,
    new Set<string>(),
  ];
  /** For each claim with a branch: the first step of the successor. */
  const forks = new Map<number, Piece>();
  const isOnBranch = (moment: Moment): boolean =>
    passedBy.has(moment.name) || isPassedOver(moment, forks.get(claimOf(moment)));
  const [roots, builtOn] = [rootsOf(steps), new Set<string | undefined>()];
  for (const step of steps) {
    const { from, to } = step;
    // A provisional step counts if a later one builds on it, or if it goes on from the last data.
    const isEnd = builtOn.size === 0 && (roots.get(to.name) ?? 0) >= lastData;
    if (isProvisional(to) && !builtOn.has(to.name) && !isEnd) passedBy.add(to.name);
    if (isOnBranch(to)) continue;
    builtOn.add(from?.name);
    for (let claim = claimOf(from); claim < claimOf(to); claim += 1) forks.set(claim, step);
  }
  return isOnBranch;
}

/** The number of the earliest moment that a recent branch with data builds on; Infinity if there is no such branch. */
export function firstNeededByBranches(pieces: readonly Piece[], nowMs: number): number {
  const [isOnBranch, needed] = [branchTest(pieces), new Set<string | undefined>()];
  let first = Infinity;
  for (const { from, to } of pieces.filter(({ level }) => level === "0").reverse()) {
    const isRecent = !isProvisional(to) && Math.abs(nowMs - to.timeMs) < BRANCH_KEEP_MS;
    if (!isOnBranch(to) || !(isRecent || needed.has(to.name))) continue;
    needed.add(from?.name);
    first = Math.min(first, from?.number ?? 0);
  }
  return first;
}

/** The first step under a claim, or under a later one. */
export function firstStepOf(
  access: BucketAccess,
  history: History,
  claim: number,
): Promise<Piece | undefined> {
  return stepAfter(access, history, { after: claim * MOMENTS_PER_CLAIM });
}

/** The step with which the line of the last data has left an earlier owner. @param claims - Highest first. */
export async function lastFork(
  access: BucketAccess,
  { history, stored }: HistoryEnd,
  claims: readonly Claim[],
): Promise<Piece | undefined> {
  const foreign = claims.find(({ number, owner }) => number < claimOf(stored) && owner !== stored?.owner);
  const peek = (claim: number): Promise<Piece | undefined> =>
    stepAfter(access, history, { after: claim * MOMENTS_PER_CLAIM, isPeek: true });
  let fork = await peek((foreign?.number ?? 0) + 1);
  // Quiet deploys in a row have all left the same owner.
  for (let left = claims.length; left > 0 && isProvisional(fork?.from); left -= 1)
    fork = await peek(claimOf(fork?.from));
  return fork;
}

/** The first moment of the branch that the last fork has left behind, if there is one. Its sender may have ended before it knew. */
export async function lastBranch(
  access: BucketAccess,
  end: HistoryEnd,
  claims: readonly Claim[],
): Promise<Moment | undefined> {
  const from = (await lastFork(access, end, claims))?.from;
  if (from === undefined) return undefined;
  for await (const { to } of listLevel(access, end.history, { level: "0", after: from.number, isPeek: true }))
    if (!isProvisional(to)) return to.owner === end.stored?.owner ? undefined : to;
  return undefined;
}

/** A database also passes over its own unconfirmed steps, but it sends their writes again. */
function isPassedOver({ number, owner }: Moment, fork: Piece | undefined): boolean {
  return fork?.from !== undefined && number > fork.from.number && owner !== fork.to.owner;
}

/** For each provisional moment, the number of the moment with data that it builds on. @param steps - Newest first. */
function rootsOf(steps: readonly Piece[]): ReadonlyMap<string, number> {
  const roots = new Map<string, number>();
  for (const { from, to } of steps.toReversed())
    if (from !== undefined && isProvisional(to)) roots.set(to.name, roots.get(from.name) ?? from.number);
  return roots;
}

async function stepAfter(
  access: BucketAccess,
  history: History,
  part: { readonly after: number; readonly isPeek?: boolean },
): Promise<Piece | undefined> {
  for await (const step of listLevel(access, history, { level: "0", ...part })) return step;
  return undefined;
}
