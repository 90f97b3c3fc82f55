/* Deletes old moments. Moments are deleted only before a base that was read back completely, and whose blobs all exist. */
import { invariant } from "@holdfast/environment";
import type { BucketEntry } from "../buckets/bucket.ts";
import { barrierKey } from "../format/barrier.ts";
import { claimOf, endKey, MOMENTS_PER_CLAIM } from "../format/claim-names.ts";
import { type History, markKey, momentOfKey, type Piece } from "../format/names.ts";
import { type BucketAccess, DamagedFileError } from "../format/piece-file.ts";
import { blobsOf, listBlobs } from "../history/blobs.ts";
import { branchId, branchKey, listBranches, recentBranchSteps } from "../history/branches.ts";
import { Chains, firstPiece, listAll } from "../history/chains.ts";
import { oldClaimKeys } from "../history/claims.ts";
import { lineageOf } from "../history/lineage.ts";
import { endOf, surveyAddress } from "../history/survey.ts";
import type { Position } from "./position.ts";

/** A volume that was restored elsewhere may only be idle. Its history stays at least this long after its successor began. */
const HISTORY_KEEP_MS = 30 * 86_400_000;

/** A database of release 0.6 that wrote beside its successor for longer than this may have been the one in use. */
const OVERLAP_MS = 10 * 60_000;

/** The most backup files that are deleted concurrently. */
const DELETIONS_MAX = 8;

/** The time of the newest moment, and the age up to which moments are kept. */
export type Retention = Readonly<Record<"nowMs" | "keepMs", number>>;

/**
 * The *floor*: the newest base that is older than `keepMs`, before which all can be deleted. Undefined if all bases are
 * younger. A base whose time is in the future or out of order is skipped, so a wrong clock neither stops nor hastens
 * pruning.
 */
export function floorOf(
  { bases, chain }: Pick<Position, "bases" | "chain">,
  { nowMs, keepMs }: Retention,
): Piece | undefined {
  let floor: Piece | undefined;
  for (const base of bases) {
    const { number, timeMs } = base.to;
    if (timeMs > nowMs || timeMs < (floor?.to.timeMs ?? 0)) continue;
    if (timeMs > nowMs - keepMs || number > (chain[0]?.to.number ?? 0)) break;
    floor = base;
  }
  return floor;
}

/**
 * Deletes the backup files before the full copy `floor`, and any that an interrupted pruning has left. If recent
 * branches (moments of superseded databases) need an earlier full copy, it deletes only up to that one, and resolves
 * with the ids of those branches.
 *
 * @throws {@link DamagedFileError}
 */
export async function pruneBefore(
  access: BucketAccess,
  position: Position,
  floor: Piece,
  { nowMs, givenUp = [] }: { readonly nowMs: number; readonly givenUp?: readonly string[] },
): Promise<readonly string[]> {
  const { history } = position;
  const pieces = await listAll(access, history, floor.to.number);
  // The recent files of a superseded database are kept only if they can be restored: one may have arrived after the
  // full copy that it builds on was pruned.
  const chains = new Chains(pieces);
  const kept = recentBranchSteps(pieces, nowMs).filter(
    ({ to }) => chains.reaches(to) && !givenUp.includes(branchId(history, to)),
  );
  const needed = kept.reduce((first, { from }) => Math.min(first, from?.number ?? 0), floor.to.number);
  const base = pieces.findLast(({ level, to }) => level === "base" && to.number <= needed);
  if (base !== undefined) await deleteBefore(access, position, kept.length === 0 ? floor : base, pieces);
  return [...new Set(kept.map(({ to }) => branchId(history, to)))];
}

async function deleteBefore(
  access: BucketAccess,
  { history, chain }: Position,
  floor: Piece,
  listed: readonly Piece[],
): Promise<void> {
  const pieces = listed.filter(({ key, to }) => key !== floor.key && to.number <= floor.to.number);
  if (pieces.length === 0) return;
  const [newest = floor] = chain;
  // If a superseded database has sent the full copy `floor`, the present owner may have continued from an earlier
  // moment. Its moments then still need the files before `floor`.
  const mayBeOnBranch = claimOf(floor.to) < claimOf(newest.to);
  const laterClaims = { level: "0", after: (claimOf(floor.to) + 1) * MOMENTS_PER_CLAIM } as const;
  const fork = mayBeOnBranch ? await firstPiece(access, history, laterClaims) : undefined;
  if (fork?.from !== undefined && fork.from.number < floor.to.number) return;
  invariant(floor.level === "base", "old moments are deleted only behind a base");
  const needed = new Set(chain.map(({ key }) => key));
  invariant(
    !pieces.some(({ key }) => needed.has(key)),
    "pruning deletes no piece that the newest moment needs",
  );
  await checkMayDelete(access);
  const blobs = new Set((await verifyBase(access, history, floor)).map(({ key }) => key));
  if (mayBeOnBranch && blobs.size > 0) for await (const { key } of blobsOf(access, newest)) blobs.delete(key);
  await deleteMoments(access, pieces, [...blobs, ...(await oldNoteKeys(access, history, claimOf(floor.to)))]);
}

/**
 * The keys of the bookkeeping files that pruning deletes: old claims numbered below `below`, the notes of their
 * branches, and the heartbeats that releases 0.5 and 0.6 wrote.
 */
async function oldNoteKeys(
  access: BucketAccess,
  history: History,
  below: number,
): Promise<readonly string[]> {
  if (below <= 1) return [];
  const branches = (await listBranches(access, history)).filter(({ claim }) => claim < below);
  const heartbeats = await Array.fromAsync(access.bucket.list("signs/", access));
  return [...[...branches, ...heartbeats].map(({ key }) => key), ...(await oldClaimKeys(access, below))];
}

/**
 * Deletes old histories from the bucket: those that the owner's history succeeded long ago, and those that a superseded
 * database wrote during a short overlap. The histories of copies, rivals and replaced databases stay. False if no
 * history is due.
 */
export async function pruneHistories(
  access: BucketAccess,
  { history, survey: { histories }, chain: [base], standing }: Position,
  { nowMs, keepMs }: Retention,
): Promise<boolean> {
  if (standing !== "owner" || base === undefined) return false;
  const isOld = (timeMs: number): boolean => nowMs - timeMs > Math.max(keepMs, HISTORY_KEEP_MS);
  const heirs = lineageOf(history, histories).filter(
    ({ link, createdMs }) => link?.kind === "follows" && isOld(createdMs),
  );
  const expired: History[] = [];
  for (const other of histories) {
    const isAncestor = heirs.some(({ link }) => link?.parent === other.id);
    if (
      other.id === history.id ||
      (!isAncestor && (other.link?.kind !== "leaves" || !isOld(other.createdMs)))
    )
      continue;
    const lastMs = (await endOf(access, other)).newest?.timeMs ?? 0;
    if (isOld(lastMs) && (isAncestor || lastMs <= other.createdMs + OVERLAP_MS)) expired.push(other);
  }
  if (expired.length === 0 || (await surveyAddress(access)).main?.history.id !== history.id) return false;
  await checkMayDelete(access);
  await verifyBase(access, history, base);
  for (const other of expired)
    await deleteMoments(access, await listAll(access, other), [
      ...(await listBlobs(access, other)).keys(),
      markKey(other),
      branchKey(branchId(other, { number: 0 })),
      barrierKey(other),
    ]);
  return true;
}

/**
 * Reads a full copy (base) back, and checks the sizes of the large objects (blobs) that it refers to. Resolves with the
 * blobs that neither this base nor a later moment uses.
 *
 * @throws {@link DamagedFileError}
 */
export async function verifyBase(
  access: BucketAccess,
  history: History,
  base: Piece,
): Promise<readonly BucketEntry[]> {
  const stored = await listBlobs(access, history);
  for await (const { key, sizeBytes } of blobsOf(access, base)) {
    if (stored.get(key)?.sizeBytes !== sizeBytes) throw new DamagedFileError(key, "is missing or cut off");
    stored.delete(key);
  }
  return [...stored.values()].filter(({ key }) => (momentOfKey(key)?.number ?? Infinity) <= base.to.number);
}

/**
 * Deletes the bases first: a restore would take a base without its steps for the state of a later time. It deletes the
 * steps last, so that the next pruning notices an interruption.
 */
async function deleteMoments(
  access: BucketAccess,
  pieces: readonly Piece[],
  otherKeys: readonly string[],
): Promise<void> {
  const bases = pieces.filter(({ level }) => level === "base").map(({ key }) => key);
  const steps = pieces.filter(({ level }) => level !== "base").map(({ key }) => key);
  for (const keys of [bases, otherKeys, steps]) await deleteAll(access, keys);
}

/**
 * Tests the right to delete in the bucket, on a key that never exists. Pruning downloads a full copy to verify it
 * before it deletes anything, which would be wasted without that right.
 */
function checkMayDelete(access: BucketAccess): Promise<void> {
  return deleteAll(access, [endKey(0)]);
}

async function deleteAll({ bucket, signal }: BucketAccess, keys: readonly string[]): Promise<void> {
  for (let from = 0; from < keys.length; from += DELETIONS_MAX)
    await Promise.all(keys.slice(from, from + DELETIONS_MAX).map((key) => bucket.delete(key, signal)));
}
