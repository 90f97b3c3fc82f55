import { HISTORIES } from "../format/names.ts";
import type { BucketAccess } from "../format/piece-file.ts";

/** False if no database has sent to the address. It needs one listing, and writes nothing. */
export async function hasBackup({ bucket, signal }: BucketAccess): Promise<boolean> {
  return (await bucket.folders(HISTORIES, signal)).length > 0;
}
