/* The keys of claims, and the numbers of moments that each claim owns (docs/internals/formats/continuous-backup.md). */
import { randomBytes } from "node:crypto";

/** The announcement of a database that it sends to an address. */
export interface Claim {
  readonly name: string;
  readonly number: number;
  readonly timeMs: number;
  /** The id of the database. It stays the same over the restarts on one disk. */
  readonly owner: string;
}

/** The folder of all claims. */
export const CLAIMS = "claims/";

/** The moments of a claim are numbered from its own number times this. So they follow all moments of lower claims, also late ones. */
export const MOMENTS_PER_CLAIM = 1e9;

/** Up to this claim, the numbers of moments are safe integers. */
export const CLAIM_MAX = 9_000_000;

/** Names count down from here, so that the first page of a listing has the highest claims. */
const COUNTDOWN = 9_999_999;

const CLAIM = /^(\d{7})-(\d{1,15})-([\da-f]{8})-[\da-f]{8}$/;

/** The id for a database that has not claimed before. */
export function newOwner(): string {
  return randomBytes(4).toString("hex");
}

/** A claim with a new name. */
export function newClaim({ number, timeMs, owner }: Omit<Claim, "name">): Claim {
  const rank = String(COUNTDOWN - number).padStart(7, "0");
  return { name: `${rank}-${timeMs}-${owner}-${randomBytes(4).toString("hex")}`, number, timeMs, owner };
}

/** Undefined for any other text. */
export function parseClaim(name: string = ""): Claim | undefined {
  const [, rank, timeMs, owner] = CLAIM.exec(name) ?? [];
  return owner === undefined
    ? undefined
    : { name, number: COUNTDOWN - Number(rank), timeMs: Number(timeMs), owner };
}

/** A database without data of its own has lived at this time of its clock. */
export type Sign = Pick<Claim, "owner" | "timeMs">;

/** The folder of all signs. */
export const SIGNS = "signs/";

/** The times in their names count down from here, so that the newest are listed first. */
const TIME_MAX = 10 ** 15 - 1;

export function signKey({ owner, timeMs }: Sign): string {
  return `${SIGNS}${String(TIME_MAX - timeMs).padStart(15, "0")}-${owner}`;
}

/** Undefined for any other key. */
export function parseSign(key: string): Sign | undefined {
  const [, rank, owner] = /^signs\/(\d{15})-([\da-f]{8})$/.exec(key) ?? [];
  return owner === undefined ? undefined : { owner, timeMs: TIME_MAX - Number(rank) };
}

/** The key that exists once a claim has a successor. */
export function endKey(claim: number): string {
  return `ended/${claim}`;
}

/** The number of the claim under which a moment was sent. It is 0 for a side history, and in format 6. */
export function claimOf(moment: { readonly number: number } | undefined): number {
  return Math.floor((moment?.number ?? 0) / MOMENTS_PER_CLAIM);
}
