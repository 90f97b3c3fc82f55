export {
  createKeyv,
  type CreateKeyvOptions,
  default,
  KeyvHoldfast,
  type KeyvHoldfastEntry,
  type KeyvHoldfastOptions,
} from "@holdfast/adapters/keyv";
