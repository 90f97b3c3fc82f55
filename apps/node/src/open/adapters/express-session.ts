export {
  default,
  HoldfastStore,
  type HoldfastStoreOptions,
  type ListedSession,
  type StoreCallback,
} from "@holdfast/database/adapters/express-session";
