export type { CollectionIndex } from "./index-reader.ts";
export type { WritableIndex } from "./index-writer.ts";
export type { RecordReader } from "./record-reader.ts";
export type { RecordWriter } from "./record-writer.ts";
export type { Beginning, Operator, Operators, ValueBounds } from "./is.ts";
export type {
  GroupField,
  ListOptions,
  ListPageOptions,
  OrderField,
  QueryPlan,
  TotalsOptions,
  TotalsRow,
  Where,
  WhereOptions,
} from "./queries/types.ts";
export type { Records } from "./records.ts";
export type {
  CollectionCheck,
  CollectionMigration,
  CollectionProgress,
  CollectionRehearsal,
  CollectionWorkOptions,
  CursorOptions,
  DeletionOptions,
  FieldOptions,
  FilterOptions,
  IndexDeclaration,
  IndexDeclarations,
  IndexField,
  IndexInfo,
  IndexProblem,
  IndexRange,
  IndexValue,
  KeyedRecord,
  KnownIndexes,
  PutRecordOptions,
  RecordChange,
  RecordLifetime,
  RecordPage,
  RecordProblem,
  RecordRange,
  RecordSchema,
  TemporalIndexValue,
  UpdateRecordOptions,
} from "./types.ts";
