import { type StructCodec, bytes, struct } from "@holdfast/wire-format";
import { u53 } from "@holdfast/wire-format/stable";

/** Bytes of a ticket's secret. */
export const TICKET_SECRET_BYTES = 32;

/** An invitation to dial, with which the listening side starts a request. It is sent in a request of the session. */
export interface StreamTicket {
  /** Not 0. */
  readonly number: number;
  /** Random; knowing it proves that the member was invited. */
  readonly secret: Uint8Array;
}

/** Layout of a ticket. */
export const StreamTicket: StructCodec<StreamTicket> = struct("StreamTicket", {
  number: u53,
  secret: bytes(TICKET_SECRET_BYTES),
});

/** The ticket of a connection on which the dialling side sends the request. */
export const NO_TICKET: StreamTicket = { number: 0, secret: new Uint8Array(0) };

/** A ticket as bytes. */
export function encodeTicket(ticket: StreamTicket): Uint8Array {
  return StreamTicket.encode(ticket);
}

/** Decodes a ticket. @throws RangeError when the bytes are not a ticket. */
export function decodeTicket(ticket: Uint8Array): StreamTicket {
  const decoded = StreamTicket.decode(ticket);
  if (decoded.number === 0) throw new RangeError("a ticket's number must not be 0");
  return decoded;
}
