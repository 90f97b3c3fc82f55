export {
  type AdapterFactory,
  createAdapter,
  default,
  type HoldfastAdapterOptions,
} from "@holdfast/database/adapters/socket-io";
