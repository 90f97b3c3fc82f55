/* The part of a cache's status that only the server's memory holds. */
import type { CacheStatus, CacheTrouble } from "@holdfast/object-store";
import { array, type MessageCodec, openMessage, uint53 } from "@holdfast/wire-format/internal";
import { objectName, troubleText, waitReason } from "./kinds.ts";

/** Troubles in one status: people read them. */
export const TROUBLES_MAX = 20;

/** Asks what a cache does. */
export interface ActivityRequest {
  readonly store: number;
}

export const ActivityRequest: MessageCodec<ActivityRequest> = openMessage<ActivityRequest>(
  "ActivityRequest",
  {
    store: uint53,
  },
);

const trouble = openMessage<CacheTrouble>("ReportedTrouble", {
  name: objectName,
  reason: waitReason,
  message: troubleText,
  forMs: uint53,
});

/** A {@link CacheStatus} without the facts that the volume holds. */
export type CacheActivity = Omit<
  CacheStatus,
  "origin" | "limitBytes" | "maxAgeMs" | "usedBytes" | "objectsCount"
>;

export const CacheActivity: MessageCodec<CacheActivity> = openMessage<CacheActivity>("CacheActivity", {
  fillersCount: uint53,
  fetchingCount: uint53,
  waitingCount: uint53,
  oldestWaitMs: uint53,
  fetchedBytes: uint53,
  evictedBytes: uint53,
  retriesCount: uint53,
  takeOversCount: uint53,
  damagedCount: uint53,
  troubles: array(trouble, TROUBLES_MAX),
});
