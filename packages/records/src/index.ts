export { changedNumberIn } from "./changed-numbers.ts";
export { ColumnTypes, type TypeOptions } from "./column-types.ts";
export { IndexFit } from "./index-fit.ts";
export { fieldsOf } from "./json-text.ts";
export { KeyTally } from "./key-tally.ts";
export {
  type KeyRule,
  shortened,
  type SourceNotes,
  type SourceOptions,
  type SourceRecord,
} from "./source-record.ts";
export { recordsOf } from "./source-records.ts";
export { Tallies } from "./tallies.ts";
export {
  descriptionIn,
  encodingIn,
  type ImportedChange,
  isExportedItem,
  isPlaceholder,
  type ItemRule,
  toChange,
} from "./to-change.ts";
