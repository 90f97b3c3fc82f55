/* The adapters, for the tests that mix their calls with those of `open`. They are imported by path, because their package depends on this one. */
// @boundaries-ignore See above.
export { HoldfastStore as LimitStore } from "../../adapters/src/express-rate-limit.ts";
// @boundaries-ignore See above.
export { HoldfastStore as SessionStore } from "../../adapters/src/express-session.ts";
// @boundaries-ignore See above.
export { HoldfastStore as FastifyStore } from "../../adapters/src/fastify-session.ts";
// @boundaries-ignore See above.
export { createKeyv, KeyvHoldfast } from "../../adapters/src/keyv.ts";
// @boundaries-ignore See above.
export { holdfastDriver } from "../../adapters/src/unstorage.ts";
// @boundaries-ignore See above.
export { imported, serve } from "../../adapters/test/stage.ts";
