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

/** Deletes the moments of the own history that are not needed to restore the time `sinceMs` or a later one. */
export async function pruneOwn(access: BucketAccess, position: Position, sinceMs: number): Promise<void> {
  const { history, bases } = position;
  const young = bases.findIndex(({ to }) => to.timeMs > sinceMs);
  const old = bases.slice(0, young < 0 ? undefined : young);
  const floor = old.at(-1);
  if (floor === undefined || old.length === 1) return;
  // If it is damaged, the next base takes its place.
  position.bases = bases.filter((base) => base !== floor);
  const unused = await verifyBase(access, history, floor);
  await deletePieces(
    access,
    (await listAll(access, history, floor.to.number)).filter(({ key }) => key !== floor.key),
  );
  await deleteAll(access, unused);
  position.bases = [floor, ...position.bases.filter(({ to }) => to.number > floor.to.number)];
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
    await deleteAll(access, [...(await listBlobs(access, ancestor)).values()]);
    await deletePieces(access, await listAll(access, ancestor));
  }
}

/** Resolves with the blobs that neither this base nor a later moment uses. @throws {@link DamagedFileError} */
async function verifyBase(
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

/** The newest go first, so that an interruption leaves moments that can be restored, and a base that starts the next pruning. */
async function deletePieces(access: BucketAccess, pieces: readonly Piece[]): Promise<void> {
  const newestFirst = pieces.toSorted((a, b) => b.to.number - a.to.number);
  await deleteAll(
    access,
    newestFirst.filter(({ level }) => level !== "base"),
  );
  await deleteAll(
    access,
    newestFirst.filter(({ level }) => level === "base"),
  );
}

async function deleteAll({ bucket, signal }: BucketAccess, files: readonly BucketEntry[]): Promise<void> {
  for (let from = 0; from < files.length; from += DELETIONS_MAX)
    await Promise.all(files.slice(from, from + DELETIONS_MAX).map(({ key }) => bucket.delete(key, signal)));
}
