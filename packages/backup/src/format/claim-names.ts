/* The keys of claims, and the numbers of moments that each claim owns (docs/internals/formats/continuous-backup.md). */
import { randomBytes } from "node:crypto";

/** A file by which a database takes the right to send to an address. The claim with the highest number owns the address. */
export interface AddressClaim {
  readonly name: string;
  readonly number: number;
  readonly timeMs: number;
  /** The id of the database. It stays the same over the restarts on one disk. */
  readonly owner: string;
}

/** The folder of all claims. */
export const CLAIMS = "claims/";

/** The moments of claim n are numbered from n times this. So they sort after all moments of lower claims, even those that arrive later. */
export const MOMENTS_PER_CLAIM = 1e9;

/** The highest claim whose moment numbers are still safe integers. */
export const CLAIM_MAX = 9_000_000;

/** Names count down from here, so that the first page of a listing has the highest claims. */
const COUNTDOWN = 9_999_999;

const CLAIM = /^(\d{7})-(\d{1,15})-([\da-f]{8})-[\da-f]{8}$/;

/** The id for a database that has not claimed before. */
export function newOwner(): string {
  return randomBytes(4).toString("hex");
}

/** A claim with a new name. */
export function newClaim({ number, timeMs, owner }: Omit<AddressClaim, "name">): AddressClaim {
  const rank = String(COUNTDOWN - number).padStart(7, "0");
  return { name: `${rank}-${timeMs}-${owner}-${randomBytes(4).toString("hex")}`, number, timeMs, owner };
}

/** Parses the name of a claim to the backup's address; undefined for any other text. */
export function parseClaim(name: string = ""): AddressClaim | undefined {
  const [, rank, timeMs, owner] = CLAIM.exec(name) ?? [];
  return owner === undefined
    ? undefined
    : { name, number: COUNTDOWN - Number(rank), timeMs: Number(timeMs), owner };
}

/** The key of a claim's end marker, which is written before any higher claim. */
export function endKey(claim: number): string {
  return `ended/${claim}`;
}

/** The number of the claim under which a moment was sent. It is 0 for a side history, and in format 6. */
export function claimOf(moment: { readonly number: number } | undefined): number {
  return Math.floor((moment?.number ?? 0) / MOMENTS_PER_CLAIM);
}
