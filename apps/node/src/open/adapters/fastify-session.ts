export {
  default,
  HoldfastStore,
  type HoldfastStoreOptions,
  type StoreCallback,
  type StoredSession,
} from "@holdfast/adapters/fastify-session";
