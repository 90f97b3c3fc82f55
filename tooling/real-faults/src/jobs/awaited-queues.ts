/* The queues whose jobs are kept and awaited. Each has one limit, which its callers keep reaching. */

/** "narrow" has a greatest concurrency, and keeps jobs by count. "paced" has a rate limit, and keeps jobs by age. */
export const AWAITED_QUEUES = ["narrow", "paced"] as const;

/** One of {@link AWAITED_QUEUES}. */
export type AwaitedQueue = (typeof AWAITED_QUEUES)[number];

/** The limit of "narrow". */
export const CONCURRENCY = 2;

/** The limit of "paced". Its window outlasts a change of the server. */
export const RATE_LIMIT = { max: 8, durationMs: 2000 } as const;

/** For completed jobs, and for failed ones. */
export const KEEP_RULES = { narrow: { count: 20 }, paced: { ageMs: 3000 } } as const;

/** A result is padded to this length, so that one which stays behind takes noticeable space. */
export const RESULT_LENGTH = 2000;
