export { isError, isRangeError, isTypeError } from "./any-realm.ts";
export { type Check, isBytes, type OptionChecks } from "./arguments.ts";
export type { BlockExtent } from "./block-extent.ts";
export type {
  DatasetEndpoint,
  DatasetOmission,
  DatasetReceiver,
  DatasetSender,
  DatasetSettings,
  DatasetState,
  DatasetVersion,
  EndpointTraits,
  LackingObjects,
  ObjectsPage,
  ObjectVersion,
  PartialReceive,
  ReceivedPage,
  StoreDescription,
  StoresPage,
  StreamBypass,
  TransferStep,
  TransferStream,
  VolumeCalls,
  VolumeCopyCalls,
  VolumeFacts,
  WantedObject,
} from "./dataset-endpoint.ts";
export type {
  Fence,
  FenceAgent,
  FenceAnswer,
  FenceScope,
  FenceTarget,
  Processes,
  ProcessActivity,
  ProcessIdentity,
} from "./fencing.ts";
export {
  CancelledError,
  DeviceError,
  type DeviceErrorCode,
  type ErrorCategory,
  type Facts,
  HoldfastError,
  TransportError,
  type TransportErrorCode,
} from "./holdfast-error.ts";
export { invariant, InvariantError } from "./invariant.ts";
export { type Cancellation, optionsOf, signalOf, type SignalOptions, strictOptionsOf } from "./options.ts";
export type { OriginHeaders } from "./origin-headers.ts";
export {
  type Origin,
  type OriginEntry,
  OriginError,
  type OriginErrorCode,
  type OriginFacts,
  type OriginListOptions,
  type OriginObject,
} from "./origin.ts";
export {
  type BlockDevice,
  type ByteStream,
  type ByteStreamHandlers,
  type Cancel,
  type Clock,
  type Cryptography,
  type Digest,
  type Listener,
  type Logger,
  type MemberSocket,
  type MemberSockets,
  type PageCache,
  type Random,
  type SharedFile,
  type SharedFileReader,
  type SharedFiles,
  SILENT_LOGGER,
  type Transport,
  type WriteOptions,
} from "./ports.ts";
export type { RetiredOptions } from "./retired-options.ts";
export { withoutSecrets } from "./secrets.ts";
export { suggestedCommand } from "./shell-words.ts";
export { BLOCK_BYTES, blockOffset } from "./units.ts";
export { visible } from "./visible-text.ts";
export { deferred, type Deferred, Mutex, sleep } from "./waiting.ts";
export { utf8, type Utf8 } from "./web-globals.ts";
export * from "./deprecated.ts";
