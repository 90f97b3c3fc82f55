/* For the packages of this repository: the documented names and all others. Any release may change the others. */
export * from "./ask-queue.ts";
export * from "./changes.ts";
export * from "./enclosed.ts";
export { INTERRUPTED, type Outcome } from "./endings.ts";
export { decodedEvent, type EventBatch, type JobEvent, type StoredEvent } from "./events.ts";
export type { Sighting, Sightings } from "./follow.ts";
export { type LimitChange, limitsOf, type QueueLimits } from "./limits.ts";
export * from "./listing.ts";
export * from "./locate.ts";
export type { NamedRules } from "./queue-rules.ts";
export * from "./records.ts";
export * from "./requests.ts";
export { type DueSchedule, SETBACK_MS_MAX, type Tick } from "./schedules.ts";
export * from "./states.ts";
export type { Ended, Progress, Step, StepRequest, TakenJob } from "./step.ts";
export * from "./summary.ts";
