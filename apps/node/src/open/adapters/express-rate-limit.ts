export {
  type ClientHits,
  default,
  HoldfastStore,
  type HoldfastStoreOptions,
  type LimiterOptions,
} from "@holdfast/adapters/express-rate-limit";
