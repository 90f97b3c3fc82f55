export { type Ask, type AskOptions, askQueue, changeJobs, type QueueAnswer } from "./ask-queue.ts";
export type { Change, NewJob } from "./changes.ts";
export type { JobInfo, JobPage } from "./listing.ts";
export type { JobState } from "./locate.ts";
export { executeQueueRequest, type QueueRequests, type QueueVerb } from "./requests.ts";
export type { JobCounts } from "./states.ts";
export type { QueueSummary } from "./summary.ts";
