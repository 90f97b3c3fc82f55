import { BACKUP_ADDRESS_LENGTH_MAX, BACKUP_TARGET_LENGTH } from "@holdfast/volume/internal";
import type { Bucket } from "../buckets/bucket.ts";
import { shortHash } from "./names.ts";

/** How a volume records a bucket: the hash that identifies it, and the address that a status shows. */
export function targetOf({ address }: Bucket): { readonly target: string; readonly address: string } {
  const shown =
    address.length > BACKUP_ADDRESS_LENGTH_MAX
      ? `${address.slice(0, BACKUP_ADDRESS_LENGTH_MAX - 1)}…`
      : address;
  // Shortening the address may have split a surrogate pair.
  return { target: shortHash(address, BACKUP_TARGET_LENGTH), address: shown.toWellFormed() };
}
