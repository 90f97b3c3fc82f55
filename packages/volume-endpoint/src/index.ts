export { VolumeEndpointError } from "./endpoint-error.ts";
export type { EndpointOptions, VolumeEndpoint } from "./endpoint-options.ts";
export type {
  AcceptOptions,
  PartialStream,
  ReceivedChange,
  ReceiveLimits,
  ReceiveOptions,
  Receiver,
} from "./receiver.ts";
