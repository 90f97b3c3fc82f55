export type {
  AnyChange,
  BatchChanges,
  ViewChange,
  VolumeChange,
  VolumeTransaction,
} from "./handles/across.ts";
export type { AnyDataset, EncodedDataset } from "./handles/any-dataset.ts";
export type { DatasetOptions, IndependenceOptions } from "./handles/guard.ts";
export { Dataset } from "./handles/dataset.ts";
export type { EncodedSnapshot, Snapshot } from "./handles/snapshot.ts";
export { type Codec, DecodingError, type Encoding } from "./values/codecs.ts";
export type {
  EncodedChange,
  EncodedEntry,
  EncodedTransaction,
  PartOptions,
  TransactionPart,
} from "./values/item-types.ts";
