/*
 * A successor without data of its own sends no step that counts. So it shows that it lives by a small file each minute, and the former
 * owner does not take the address back from it.
 */
import { type Cancel, type Logger } from "@holdfast/environment";
import { backgroundClock, nodeClock } from "@holdfast/platform-node/internal";
import { parseSign, type Sign, signKey, SIGNS } from "../format/claim-names.ts";
import type { BucketAccess } from "../format/piece-file.ts";
import { putNote } from "./claims.ts";

/** A successor without data that has been silent for this long counts as a failed deploy. */
export const RECLAIM_MS: number = 5 * 60_000;

/** A few signs in a row may fail. */
export const SIGN_EVERY_MS: number = RECLAIM_MS / 5;

/** The timers stand still in a suspend, so a successor looks at the wall clock this often. */
export const WAKE_MS = 2000;

/** Each process of a successor has one sign at a time. */
const RECENT_COUNT = 64;

/** The newest signs first. */
export async function listSigns({ bucket, signal }: BucketAccess): Promise<readonly Sign[]> {
  const signs: Sign[] = [];
  for await (const { key } of bucket.list(SIGNS, { signal })) {
    const sign = parseSign(key);
    if (sign !== undefined && signs.push(sign) === RECENT_COUNT) break;
  }
  return signs;
}

/** Who shows that it lives. */
export interface Signer {
  /** Resolves with the id of the database, or with undefined once it needs no more signs. */
  readonly owner: () => Promise<string | undefined>;
  /** The time of a claim that it has just written, which is its first sign. */
  readonly claimedMs?: number | undefined;
  readonly log: Logger;
}

/** Writes signs until it is cancelled. The last one stays, so the silence counts from there. */
export function showLife(access: BucketAccess, { owner: ownerOf, claimedMs, log }: Signer): Cancel {
  let signedMs = claimedMs ?? -Infinity;
  let isOver = false;
  let lastKey: string | undefined;
  let cancelTimer: Cancel | undefined;
  const sign = async (timeMs: number): Promise<void> => {
    const [owner, former] = [await ownerOf(), lastKey];
    isOver ||= owner === undefined;
    const key = owner === undefined ? undefined : signKey({ owner, timeMs });
    if (key !== undefined) await putNote(access, key);
    lastKey = key;
    if (former !== undefined) await access.bucket.delete(former, access.signal);
  };
  const look = async (): Promise<void> => {
    const nowMs = Math.floor(nodeClock.wallMs());
    if (Math.abs(nowMs - signedMs) >= SIGN_EVERY_MS)
      await sign((signedMs = nowMs)).catch((error: unknown) => {
        // The next sign makes up for it, and steps report a bucket that fails.
        if (!isOver) log.info({ event: "backup.sign-failed", err: error }, "a sign of life was not written");
      });
    if (!isOver) cancelTimer = backgroundClock.at(backgroundClock.now() + WAKE_MS, () => void look());
  };
  void look();
  return () => {
    isOver = true;
    cancelTimer?.();
  };
}
