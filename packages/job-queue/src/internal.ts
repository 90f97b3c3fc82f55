/* For the packages of this repository: the documented names and all others. Any release may change the others. */
export * from "./ask-queue.ts";
export * from "./changes.ts";
export type { Outcome } from "./endings.ts";
export * from "./listing.ts";
export * from "./locate.ts";
export * from "./records.ts";
export * from "./requests.ts";
export type { DueSchedule, Tick } from "./schedules.ts";
export * from "./states.ts";
export type { Ended, Step, StepRequest, TakenJob } from "./step.ts";
export * from "./summary.ts";
