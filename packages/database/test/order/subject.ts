/* What the tests of the order use. A mutant is a copy of this module. */
export { is } from "@holdfast/collection";
export { openVolume, restoreVolume } from "@holdfast/volume-node";
export { DelayedError, open, RateLimitError, UnrecoverableError } from "../../src/index.ts";
export { LimitStore } from "../adapters.ts";
export { SessionStore } from "../adapters.ts";
export { KeyvHoldfast } from "../adapters.ts";
