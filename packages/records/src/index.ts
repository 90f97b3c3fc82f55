export { BYTES_MARK, guarded } from "./cell-guard.ts";
export { ColumnTypes, type TypeOptions } from "./column-types.ts";
export { IndexFit, type TypedFields } from "./index-fit.ts";
export { type JsonLoss, lossIn, lossText } from "./json-loss.ts";
export { fieldsOf } from "./json-text.ts";
export { KeyTally } from "./key-tally.ts";
export { textAt } from "./record-fields.ts";
export {
  type KeyRule,
  shortened,
  type SourceNotes,
  type SourceOptions,
  type SourceRecord,
  typesOption,
} from "./source-record.ts";
export { recordsOf } from "./source-records.ts";
export { Tallies } from "./tallies.ts";
export {
  descriptionIn,
  encodingIn,
  hasTextValue,
  type ImportedChange,
  isExportedItem,
  isPlaceholder,
  type ItemRule,
  migratedIn,
  toChange,
} from "./to-change.ts";
