export { obeyCap, openGrowing } from "./command-growth.ts";
export { Growth, LONGEST_SHARE } from "./growth.ts";
export { withRoom } from "./remedies.ts";
