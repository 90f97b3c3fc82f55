export { type Check, isBytes, type OptionChecks } from "./arguments/arguments.ts";
export { optionsOf, signalOf, type SignalOptions } from "./arguments/options.ts";
export { deferred, type Deferred, Mutex, sleep } from "./concurrency/waiting.ts";
export {
  CancelledError,
  DeviceError,
  type DeviceErrorCode,
  type ErrorCategory,
  type Facts,
  HoldfastError,
  TransportError,
  type TransportErrorCode,
} from "./errors/holdfast-error.ts";
export { invariant, InvariantError } from "./errors/invariant.ts";
export type { BlockExtent } from "./ports/block-extent.ts";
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
  VolumeUpkeepCalls,
  WantedObject,
} from "./ports/dataset-endpoint.ts";
export type {
  Fence,
  FenceAgent,
  FenceAnswer,
  FenceScope,
  FenceTarget,
  Processes,
  ProcessActivity,
  ProcessIdentity,
} from "./ports/fencing.ts";
export type { OriginHeaders } from "./ports/origin-headers.ts";
export {
  type Origin,
  type OriginEntry,
  OriginError,
  type OriginErrorCode,
  type OriginFacts,
  type OriginListOptions,
  type OriginObject,
} from "./ports/origin.ts";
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
} from "./ports/ports.ts";
export { withoutSecrets } from "./privacy/secrets.ts";
export { isError, isRangeError, isTypeError } from "./runtime/any-realm.ts";
export { utf8, type Utf8 } from "./runtime/web-globals.ts";
export { suggestedCommand } from "./text/shell-words.ts";
export { visible } from "./text/visible-text.ts";
export { BLOCK_BYTES, blockOffset } from "./units.ts";
