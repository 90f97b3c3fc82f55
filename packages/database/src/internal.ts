export { Growth, LONGEST_SHARE } from "./growth.ts";
export { findVolume, isPlainPath } from "./location.ts";
export { withRoom } from "./remedies.ts";
export { STRUCTURED } from "./structured/codec.ts";
