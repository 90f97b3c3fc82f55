/* Internal names for commands that need not join a volume. They load no member of their own. */
export { findVolume, isPlainPath } from "./location.ts";
export { STRUCTURED } from "./structured/codec.ts";
