export { obeyCap, openGrowing } from "./command-growth.ts";
export { Growth, LONGEST_SHARE } from "./growth.ts";
export { isLedgerName } from "./limits/ledger-name.ts";
export { readVolume } from "./read-volume.ts";
export { withRoom } from "./remedies.ts";
