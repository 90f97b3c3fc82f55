export {
  default,
  HoldfastStore,
  type HoldfastStoreOptions,
  type ListedSession,
  type StoreCallback,
} from "@holdfast/adapters/express-session";
