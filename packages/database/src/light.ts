/* Internal names for commands that need not join a volume. Importing them does not load the code of a member. */
export { findVolume, isPlainPath } from "./location.ts";
export { MARK, RECORD_CODEC, STRUCTURED } from "./structured/codec.ts";
export { includedBounds } from "./key-bounds.ts";
export { type ByteReads, readsOver, storeOver, subjectOf } from "./collection/called-store.ts";
