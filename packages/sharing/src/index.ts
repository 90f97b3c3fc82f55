export { ItemStore, type ItemStoreStats } from "./store/item-store.ts";
export type { ItemStoreOptions } from "./store/item-store-options.ts";
