import { errorClass, type ErrorClass, type ErrorOf } from "@holdfast/environment/internal";

/** The reason why a watch cannot continue. */
export type WatchExpiry = "trimmed" | "ended" | "too-large";

const REASONS: Readonly<Record<WatchExpiry, string>> = {
  trimmed: "the changes after its position are no longer kept",
  ended:
    "its position is from before a rollback, a receive, a restore or a long time without watchers, or from another dataset or copy",
  "too-large": "changes were too large to be kept, for the journal or for a full volume",
};

/** A watch cannot continue without missing changes. */
export interface WatchExpiredError extends ErrorOf<
  "ERR_HOLDFAST_WATCH_EXPIRED",
  { dataset: string; reason: WatchExpiry }
> {}
export const WatchExpiredError: ErrorClass<WatchExpiredError> = errorClass(
  { name: "WatchExpiredError", code: "ERR_HOLDFAST_WATCH_EXPIRED", category: "conflict" },
  ({ dataset, reason }) =>
    `the watch of "${dataset}" cannot continue, because ${REASONS[reason]}: watch without a position, and read the items again`,
);
