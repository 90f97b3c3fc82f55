export {
  default,
  type HoldfastDriver,
  holdfastDriver,
  type HoldfastDriverOptions,
  type WriteOptions,
} from "@holdfast/adapters/unstorage";
