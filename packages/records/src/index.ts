export { changedNumberIn } from "./changed-numbers.ts";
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
export { type ImportedChange, type ItemRule, toChange } from "./to-change.ts";
