/* The files with the data of large objects. */
import type { BucketEntry } from "../buckets/bucket.ts";
import { catalogOf, readCatalogEntries } from "../format/catalog.ts";
import { ChainCursor } from "../format/chain-cursor.ts";
import { encodeEntryKey, INLINE_BYTES_MAX, ObjectData, Section, wordOf } from "../format/entries.ts";
import { blobFolder, type History, type Piece } from "../format/names.ts";
import { type BucketAccess, DamagedFileError, readEntries } from "../format/piece-file.ts";

/** The blobs of a history, by their keys. */
export async function listBlobs(
  { bucket, signal }: BucketAccess,
  history: History,
): Promise<Map<string, BucketEntry>> {
  const blobs = await Array.fromAsync(bucket.list(blobFolder(history), { signal }));
  return new Map(blobs.map((blob) => [blob.key, blob]));
}

/** The blobs that a piece refers to. It reads the whole piece. @throws `DamagedFileError` */
export async function* blobsOf(access: BucketAccess, piece: Piece): AsyncGenerator<BucketEntry, void, void> {
  for await (const page of readEntries(access, piece))
    yield* page.flatMap(
      ({ key, value }) => (key[0] === Section.data && value && ObjectData.decode(value).blob) || [],
    );
}

/** Checks that the blobs of a moment's objects are all there. It reads only the start of each piece. @throws {@link DamagedFileError} */
export async function checkBlobs(
  access: BucketAccess,
  history: History,
  chain: readonly Piece[],
): Promise<void> {
  await using cursor = new ChainCursor(access, chain);
  const { stores } = catalogOf(await readCatalogEntries(cursor));
  const heads = stores.values().flatMap(({ objects }) => objects.map(({ head }) => head));
  const large = new Set(
    heads.filter(({ attributes }) => attributes.size > INLINE_BYTES_MAX).map(({ id }) => id),
  );
  if (large.size === 0) return;
  const stored = await listBlobs(access, history);
  for await (const page of cursor.under(encodeEntryKey(Section.data)))
    for (const { key, value } of page) {
      const blob = large.has(Number(wordOf(key, 1))) ? value && ObjectData.decode(value).blob : undefined;
      if (blob !== undefined && stored.get(blob.key)?.sizeBytes !== blob.sizeBytes)
        throw new DamagedFileError(blob.key, "is missing or cut off");
    }
}
