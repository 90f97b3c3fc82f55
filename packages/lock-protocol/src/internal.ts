/* For the packages of this repository: the documented names and all others. Any release may change the others. */
export * from "./hand-over-messages.ts";
export * from "./lock-errors.ts";
export * from "./lock-messages.ts";
export * from "./lock-mode.ts";
export * from "./lock-range.ts";
export * from "./named-errors.ts";
export * from "./named-messages.ts";
export * from "./relay-messages.ts";
export type { TokenRange } from "./token-range.ts";
export * from "./write-seq.ts";
