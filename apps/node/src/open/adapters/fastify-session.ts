export {
  default,
  HoldfastStore,
  type HoldfastStoreOptions,
  type StoreCallback,
  type StoredSession,
} from "@holdfast/database/adapters/fastify-session";
