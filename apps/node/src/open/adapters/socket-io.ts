export {
  type AdapterFactory,
  createAdapter,
  default,
  type HoldfastAdapterOptions,
} from "@holdfast/adapters/socket-io";
