/* What the tests of the order use. A mutant is a copy of this module. */
export { openVolume, restoreVolume } from "@holdfast/volume-node";
export { DelayedError, open, RateLimitError, UnrecoverableError } from "../../src/index.ts";
export { HoldfastStore as LimitStore } from "../../src/adapters/express-rate-limit.ts";
export { HoldfastStore as SessionStore } from "../../src/adapters/express-session.ts";
export { KeyvHoldfast } from "../../src/adapters/keyv.ts";
