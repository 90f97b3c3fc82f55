import { type MessageCodec, openMessage, string, uint53 } from "@holdfast/wire-format/internal";

/** A warning or an error in the log of a process. */
export interface RecentError {
  /** When it was last logged, in milliseconds since 1970. */
  readonly timeMs: number;
  /** The name of the event in docs/reference/logs.md. */
  readonly event: string;
  readonly message: string;
  /** The number of times that it was logged, with less than a day between occurrences. */
  readonly count: number;
}

/** A status has at most so many. */
export const RECENT_ERRORS_MAX = 8;

/** Longest event and message, in UTF-16 code units; each takes at most three bytes. */
export const RECENT_ERROR_TEXT_MAX = 200;

export const RecentError: MessageCodec<RecentError> = openMessage("RecentError", {
  timeMs: uint53,
  event: string(3 * RECENT_ERROR_TEXT_MAX),
  message: string(3 * RECENT_ERROR_TEXT_MAX),
  count: uint53,
});
