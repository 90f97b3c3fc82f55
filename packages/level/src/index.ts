export { LevelLocationError } from "./errors.ts";
export { HoldfastLevel } from "./holdfast-level.ts";
export type { ImportOptions, ImportProgress, ImportSource } from "./import-entries.ts";
export type { LevelSnapshot } from "./level-snapshot.ts";
export type { HoldfastLevelOptions, SyncOptions } from "./options.ts";
