/* Internal names for commands that need not join a volume. Importing them does not load the code of a member. */
export { findVolume, isPlainPath } from "./opening/location.ts";
export { includedBounds } from "./items/key-bounds.ts";
export { type ByteReads, readsOver, storeOver, subjectOf } from "./collection/called-store.ts";
