export { obeyCap, openGrowing } from "./growth/command-growth.ts";
export { Growth, LONGEST_SHARE } from "./growth/growth.ts";
export { isLedgerName } from "./limits/ledger-name.ts";
export { readVolume } from "./opening/read-volume.ts";
export { withRoom } from "./calls/remedies.ts";
export { type AdapterItems, adapterItemsOf } from "./items/adapter-items.ts";
export { checkLimit, DURABILITY_OPTIONS } from "./calls/options.ts";
