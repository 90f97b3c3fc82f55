/* What the tests of the order use. A mutant is a copy of this module. */
export {
  DelayedError,
  open,
  openVolume,
  RateLimitError,
  restoreVolume,
  UnrecoverableError,
} from "../../../src/index.ts";
export { HoldfastStore as LimitStore } from "../../../src/open/adapters/express-rate-limit.ts";
export { HoldfastStore as SessionStore } from "../../../src/open/adapters/express-session.ts";
export { KeyvHoldfast } from "../../../src/open/adapters/keyv.ts";
