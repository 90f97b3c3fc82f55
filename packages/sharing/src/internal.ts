/*
 * The entry point for the other packages of this repository. It also exports undocumented names, which any release may
 * change.
 */
export { ItemStore, type ItemStoreStats } from "./store/item-store.ts";
export type { ItemStoreOptions } from "./store/item-store-options.ts";
export { deleteRemains } from "./store/remains.ts";
