export { arrivesTwice } from "./bypasses.ts";
export { CallChecks, type Surroundings } from "./call-checks.ts";
export { guardOf, HandleGuard } from "./handle-guard.ts";
export { asMigration, isInMigration, outsideMigration, refusalInMigration } from "./migration-calls.ts";
export { outsideBodies } from "./running-functions.ts";
export { optionalRead, OptionalWrites } from "./unawaited-calls.ts";
export { WatchedBodies } from "./watched-bodies.ts";
