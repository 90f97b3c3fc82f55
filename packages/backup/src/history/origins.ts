/* Tells the databases of one address apart by the notes of their claims. */
import { visible } from "@holdfast/environment/internal";
import { type AddressClaim, CLAIMS } from "../format/claim-names.ts";
import { isoTime, type Moment } from "../format/names.ts";
import type { BucketAccess } from "../format/piece-file.ts";

/** Where a database runs, and how long it may take to answer. The notes of earlier releases lack some of it. */
export interface Origin {
  readonly host?: string | undefined;
  readonly location?: string | undefined;
  readonly waitMs?: number | undefined;
  readonly isBound?: boolean | undefined;
  readonly disk?: string | undefined;
}

const NOTE_BYTES_MAX = 8192;

export async function readClaim(
  { bucket, signal }: BucketAccess,
  claim: AddressClaim | undefined,
): Promise<Origin> {
  const bytes =
    claim && (await bucket.read(CLAIMS + claim.name, { start: 0, length: NOTE_BYTES_MAX }, signal));
  const text = bytes === undefined ? "" : Buffer.from(bytes).toString();
  const [host, location, wait, bound, disk] = ["host", "location", "wait", "bound", "disk"].map(
    (field) => new RegExp(`^${field}: (.+)\n`, "m").exec(text)?.[1],
  );
  const waitMs = parseInt(wait ?? "", 10);
  return { host, location, waitMs: waitMs >= 0 ? waitMs : undefined, isBound: bound === "yes", disk };
}

/** Such as "(host web-1, path /data/, last write 2027-03-01T14:30:00.000Z)". */
export function describe({ host = "unknown", location }: Origin, last?: Pick<Moment, "timeMs">): string {
  const path = location === undefined ? "" : `, path ${location}`;
  return visible(`(host ${host}${path}${last === undefined ? "" : `, last write ${isoTime(last.timeMs)}`})`);
}
