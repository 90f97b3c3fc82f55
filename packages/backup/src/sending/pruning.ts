/* Deletes old moments. They go only behind a base that was read back whole, and whose blobs are all there. */
import type { BucketEntry } from "../buckets/bucket.ts";
import { type History, momentOfKey, type Piece } from "../format/names.ts";
import { type BucketAccess, DamagedFileError } from "../format/piece-file.ts";
import { blobsOf, listBlobs } from "../history/blobs.ts";
import { listAll } from "../history/chains.ts";
import { childrenOf, lineageOf, mainHistory, newestMoment } from "../history/lineage.ts";
import type { Position } from "./position.ts";

/** A volume that was restored elsewhere may only be idle. Its history stays at least this long after its successor began. */
const ANCESTOR_KEEP_MS = 30 * 86_400_000;

/** Deletions that run side by side. */
const DELETIONS_MAX = 8;

/** The oldest base that is needed to restore the time `sinceMs` or a later one; undefined if all bases are younger. */
export function floorOf({ bases }: Position, sinceMs: number): Piece | undefined {
  const young = bases.findIndex(({ to }) => to.timeMs > sinceMs);
  return bases.slice(0, young < 0 ? undefined : young).at(-1);
}

/** Deletes the moments before a base, and the rest of an interrupted pruning. @throws {@link DamagedFileError} */
export async function pruneBefore(access: BucketAccess, history: History, floor: Piece): Promise<void> {
  const pieces = (await listAll(access, history, floor.to.number)).filter(({ key }) => key !== floor.key);
  if (pieces.length > 0)
    await deleteMoments(access, { pieces, blobs: await verifyBase(access, history, floor) });
}

/** Deletes the histories that this one has succeeded long ago. One with several children stays, because it shows which of them is its heir. */
export async function pruneAncestors(
  access: BucketAccess,
  { history, histories, chain: [base], isMain }: Position,
  { nowMs, keepMs }: Readonly<Record<"nowMs" | "keepMs", number>>,
): Promise<void> {
  if (!isMain || base === undefined) return;
  const lineage = lineageOf(history, histories).toReversed();
  const expired: History[] = [];
  for (const [index, ancestor] of lineage.slice(0, -1).entries()) {
    const heir = lineage[index + 1];
    if (heir?.link?.kind !== "follows" || childrenOf(ancestor, histories).length > 1) continue;
    if (nowMs - heir.createdMs > Math.max(keepMs, ANCESTOR_KEEP_MS)) expired.push(ancestor);
  }
  if (expired.length === 0 || (await mainHistory(access, histories))?.id !== history.id) return;
  await verifyBase(access, history, base);
  for (const ancestor of expired) {
    // A history that was replaced may still be in use.
    if (nowMs - ((await newestMoment(access, ancestor))?.timeMs ?? 0) <= Math.max(keepMs, ANCESTOR_KEEP_MS))
      continue;
    const blobs = [...(await listBlobs(access, ancestor)).values()];
    await deleteMoments(access, { pieces: await listAll(access, ancestor), blobs });
  }
}

/** Resolves with the blobs that neither this base nor a later moment uses. @throws {@link DamagedFileError} */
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
 * The bases go first: a restore would take a base without its steps for the state of a later time. The steps go last, so that the next
 * pruning sees an interruption.
 */
async function deleteMoments(
  access: BucketAccess,
  { pieces, blobs }: { readonly pieces: readonly Piece[]; readonly blobs: readonly BucketEntry[] },
): Promise<void> {
  const bases = pieces.filter(({ level }) => level === "base");
  const steps = pieces.filter(({ level }) => level !== "base");
  for (const files of [bases, blobs, steps]) await deleteAll(access, files);
}

async function deleteAll({ bucket, signal }: BucketAccess, files: readonly BucketEntry[]): Promise<void> {
  for (let from = 0; from < files.length; from += DELETIONS_MAX)
    await Promise.all(files.slice(from, from + DELETIONS_MAX).map(({ key }) => bucket.delete(key, signal)));
}
