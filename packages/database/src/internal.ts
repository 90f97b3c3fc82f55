export { Growth, LONGEST_SHARE } from "./growth.ts";
export { withRoom } from "./remedies.ts";
