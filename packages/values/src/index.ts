export {
  EncodingRecord,
  type Family,
  type FirstWrite,
  type RecordedDataset,
} from "./encodings/encoding-record.ts";
export { encodingOf, type ValueEncoding } from "./encodings/encodings.ts";
export { HandleEncoding, type HandleVolume } from "./encodings/handle-encoding.ts";
export {
  boundEncodingOf,
  ENCODING_PROPERTY,
  problemOfItem,
  type RecordedEncoding,
  recordedEncodingOf,
  shownEncodingOf,
  TOLD_TEXT,
  VALUES_PROPERTY,
} from "./encodings/recorded-encoding.ts";
export {
  checkFormat,
  type FormatState,
  PRESENT_FORMAT,
  UpgradePendingError,
  VALUES_FORMAT,
} from "./format.ts";
export { fromMarkedJson, lostByJson, notesOfMarkedJson, toMarkedJson } from "./marked-json.ts";
export { encodeRecord, STRUCTURED } from "./structured/codec.ts";
export { type Copy, copyOf } from "./structured/copy.ts";
export { MARK } from "./structured/extensions.ts";
export { pack } from "./structured/pack.ts";
export { isPlainJson } from "./structured/plain-json.ts";
export { nameAt, textAt } from "./structured/texts.ts";
export { hasTemporal, isTemporalType, temporalOf, temporalTextOf } from "./temporal.ts";
export { fromTypedJson, toTypedJson, type TypeNote } from "./typed-json.ts";
