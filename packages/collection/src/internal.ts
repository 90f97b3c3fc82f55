export { checkStoredArrays } from "./array-paths.ts";
export { declareIndexes, dropIndexes, notesMaker, rebuildIndexes, redeclarer } from "./builds.ts";
export { type Declaration, MIXING } from "./declaration.ts";
export { checkDeclared, infosOf, readIndexes } from "./definitions.ts";
export {
  decodeRecord,
  DEFINITIONS,
  KEPT_RESULTS,
  MIGRATIONS,
  recordKeyOf,
  RECORDS,
  itemKeyOf,
} from "./layout.ts";
export { declaredOf } from "./declared.ts";
export { elementsAt, valueAt } from "./field-paths.ts";
export { folded } from "./folding.ts";
export { checkSchema, WORK_OPTIONS } from "./options.ts";
export { ListGuard } from "./list-guard.ts";
export { migrationsOf } from "./migration-list.ts";
export { addIndexes, applyReleases, type Release, tryReleases } from "./release.ts";
export type * from "./ports.ts";
export { RecordReader } from "./record-reader.ts";
export { RecordWriter } from "./record-writer.ts";
export { Records } from "./records.ts";
export { checkIndexes } from "./check.ts";
export { applyChanges, type Change } from "./upkeep.ts";
export {
  adoptMigrations,
  compareMigrations,
  describeIndexes,
  describeMigrations,
  type Description,
  descriptionOf,
  isNameTaken,
  type MigrationsMismatch,
} from "./description.ts";
export { packerOf } from "./validator.ts";
export { isValueTypeError } from "./value-types.ts";
