/* The part of a cache's status that only the server's memory holds. */
import type { CacheWaitReason } from "@holdfast/object-store";
import { array, type MessageCodec, message, uint53 } from "@holdfast/wire-format";
import { objectName, troubleText, waitReason } from "./kinds.ts";

/** Troubles in one status: people read them. */
export const TROUBLES_MAX = 20;

/** Asks what a cache does. */
export interface ActivityRequest {
  readonly store: number;
}

/** Codec of {@link ActivityRequest}. */
export const ActivityRequest: MessageCodec<ActivityRequest> = message<ActivityRequest>("ActivityRequest", {
  store: uint53,
});

/** A name whose readers wait. */
export interface ReportedTrouble {
  readonly name: string;
  readonly reason: CacheWaitReason;
  readonly message: string;
  readonly forMs: number;
}

/** Codec of {@link ReportedTrouble}. */
export const ReportedTrouble: MessageCodec<ReportedTrouble> = message<ReportedTrouble>("ReportedTrouble", {
  name: objectName,
  reason: waitReason,
  message: troubleText,
  forMs: uint53,
});

/** See `CacheStatus`. */
export interface CacheActivity {
  readonly fillersCount: number;
  readonly fetchingCount: number;
  readonly waitingCount: number;
  readonly oldestWaitMs: number;
  readonly fetchedBytes: number;
  readonly evictedBytes: number;
  readonly retriesCount: number;
  readonly takeOversCount: number;
  readonly damagedCount: number;
  readonly troubles: readonly ReportedTrouble[];
}

/** Codec of {@link CacheActivity}. */
export const CacheActivity: MessageCodec<CacheActivity> = message<CacheActivity>("CacheActivity", {
  fillersCount: uint53,
  fetchingCount: uint53,
  waitingCount: uint53,
  oldestWaitMs: uint53,
  fetchedBytes: uint53,
  evictedBytes: uint53,
  retriesCount: uint53,
  takeOversCount: uint53,
  damagedCount: uint53,
  troubles: array(ReportedTrouble, TROUBLES_MAX),
});
