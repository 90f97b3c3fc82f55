/* The files with the data of large objects. */
import type { BucketEntry } from "../buckets/bucket.ts";
import { ObjectData, Section } from "../format/entries.ts";
import { blobFolder, type History, type Piece } from "../format/names.ts";
import { type BucketAccess, readEntries } from "../format/piece-file.ts";

/** The blobs of a history, by their keys. */
export async function listBlobs(
  { bucket, signal }: BucketAccess,
  history: History,
): Promise<Map<string, BucketEntry>> {
  const blobs = new Map<string, BucketEntry>();
  for await (const entry of bucket.list(blobFolder(history), { signal })) blobs.set(entry.key, entry);
  return blobs;
}

/** The blobs that a piece refers to. It reads the whole piece. @throws `DamagedFileError` */
export async function* blobsOf(access: BucketAccess, piece: Piece): AsyncGenerator<BucketEntry, void, void> {
  for await (const page of readEntries(access, piece))
    yield* page.flatMap(
      ({ key, value }) => (key[0] === Section.data && value && ObjectData.decode(value).blob) || [],
    );
}
