/*
 * Named locks of a client that has no session with the server: a member relays its requests (K9, K10 in docs/internals/protocols/named-locks.md).
 */
import { type MessageCodec, openMessage, uint } from "@holdfast/wire-format";
import { binary, uint64 } from "@holdfast/wire-format/stable";

/** The number of a {@link RelayedRequest} on a session. */
export const RELAY_NAMES_COMMAND = 153;

/** Held and wanted locks of such a client. Its report thus has one part. */
export const RELAYED_CLAIMS_MAX = 256;

/** Its longest lease, in milliseconds: by falling silent it delays all grants of a new server for so long. */
export const RELAYED_LEASE_MAX_MS = 60_000;

/** Room for a report of all its locks. */
const body = binary(320 * 1024);

/** A named-lock request, as a client sends it to a member. */
export interface RoutedRequest {
  /** Increases whenever the client switches to another member. */
  readonly route: number;
  readonly command: number;
  readonly body: Uint8Array;
}

export const RoutedRequest: MessageCodec<RoutedRequest> = openMessage("RoutedRequest", {
  route: uint,
  command: uint,
  body,
});

/** A named-lock request, as the member forwards it to the server. */
export interface RelayedRequest {
  /** The rid of the client. It is the same through every member. */
  readonly rid: bigint;
  readonly request: RoutedRequest;
}

export const RelayedRequest: MessageCodec<RelayedRequest> = openMessage("RelayedRequest", {
  rid: uint64,
  request: RoutedRequest,
});

/** The answer to a relayed request. */
export interface RelayedReply {
  /** The server that answered; 0 if the member did. */
  readonly term: bigint;
  readonly error: number;
  readonly body: Uint8Array;
}

export const RelayedReply: MessageCodec<RelayedReply> = openMessage("RelayedReply", {
  term: uint64,
  error: uint,
  body,
});
