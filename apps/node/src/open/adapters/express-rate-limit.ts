export {
  type ClientHits,
  default,
  HoldfastStore,
  type HoldfastStoreOptions,
  type LimiterOptions,
} from "@holdfast/database/adapters/express-rate-limit";
