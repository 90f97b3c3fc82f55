/* For the packages of this repository. Any release may change these names. */
export { VolumeEndpointError, foreignStream } from "./endpoint-error.ts";
export type { EndpointMember } from "./endpoint-member.ts";
export * from "./endpoint-options.ts";
export { type EndpointParts, GONE } from "./endpoint-parts.ts";
export {
  ITEM_HEADER_BYTES,
  type ItemSource,
  ItemsBegin,
  changesOf,
  decodeItems,
  nextItems,
  receiveItems,
  sendItems,
  writeItems,
} from "./item-stream.ts";
export {
  type NextBytes,
  ObjectDescription,
  ObjectsBegin,
  type SentObject,
  receiveObjects,
} from "./object-stream.ts";
export { isUnfinished } from "./received-mark.ts";
export type {
  AcceptOptions,
  PartialStream,
  ReceiveLimits,
  ReceiveOptions,
  ReceivedChange,
  Receiver,
} from "./receiver.ts";
export { tokenEpochProperties } from "./sent-token-epoch.ts";
export { FrameReader, FrameType, FrameWriter, streamPreamble } from "./stream-frames.ts";
export { volumeEndpoint } from "./volume-endpoint.ts";
