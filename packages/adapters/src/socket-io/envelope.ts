/* The value of a server's item: its latest message. The messages are those of the cluster protocol of `socket.io-adapter`. */
import { Buffer } from "node:buffer";
import { randomUUID } from "node:crypto";
import { types } from "node:util";
import { copyBytes } from "@holdfast/environment/internal";
import { LONG_VALUE_BYTES_MAX, ValueTooLongError } from "@holdfast/item-store/internal";
import type { ClusterMessage, ClusterResponse, MessageType } from "socket.io-adapter";

/** The answer of a server that lacks the namespace of a request. */
interface Absence extends Pick<ClusterResponse, "uid" | "nsp"> {
  readonly type: MessageType.ADAPTER_CLOSE;
  readonly data: { readonly requestId: string };
}

/** A message for the server that made a request. */
export type Answer = ClusterResponse | Absence;

/** A message without its sender and its namespace. */
export type Content<Message> = Message extends unknown ? Omit<Message, "uid" | "nsp"> : never;

/**
 * A message as JSON, as a client would get it. Each binary value is moved to `binaries`, and the JSON has
 * `{ [mark]: index }` in its place.
 */
export interface Envelope {
  /** The key of the server that an answer is for. */
  readonly to: string | undefined;
  readonly namespace: string;
  readonly json: string;
  readonly mark: string;
  readonly binaries: readonly Uint8Array[];
}

/** False for an item that a program has put into the dataset. */
export function isEnvelope(value: unknown): value is Envelope {
  return ["namespace", "json", "mark"].every((name) => typeof Reflect.get(Object(value), name) === "string");
}

/** Copies the message, so its sender may change it afterwards. @throws TypeError if JSON cannot hold it; {@link ValueTooLongError}. */
export function envelopeOf(message: { readonly nsp: string }, to: string | undefined): Envelope {
  const [mark, binaries]: [string, Uint8Array[]] = [randomUUID(), []];
  let leastBytes = 0;
  const json = JSON.stringify(message, function setApart(this: object, name: string, value: unknown) {
    // Checks the original property first, because `toJSON` has already converted a Buffer in `value`.
    const bytes = viewBytes(Reflect.get(this, name)) ?? viewBytes(value);
    // A message far above the limit is refused before its copy fills the memory.
    leastBytes += bytes?.length ?? (typeof value === "string" ? value.length : Number(value !== undefined));
    if (leastBytes > LONG_VALUE_BYTES_MAX)
      throw new ValueTooLongError(leastBytes, LONG_VALUE_BYTES_MAX, "this part of the message");
    return bytes === undefined ? value : { [mark]: binaries.push(copyBytes(bytes)) - 1 };
  });
  return { to, namespace: message.nsp, json, mark, binaries };
}

/** The message of an envelope that is for all servers. */
export function messageOf(envelope: Envelope): ClusterMessage {
  // Only adapters write envelopes.
  return parse(envelope) as ClusterMessage;
}

/** The message of an envelope that is for one server. */
export function answerOf(envelope: Envelope): Answer {
  // Only adapters write envelopes.
  return parse(envelope) as Answer;
}

/** Undefined if the sender of the message expects no answer. */
export function requestIdOf(message: ClusterMessage): string | undefined {
  return "data" in message && "requestId" in message.data ? message.data.requestId : undefined;
}

function parse({ json, mark, binaries }: Envelope): unknown {
  const putBack = (_name: string, value: unknown): unknown => {
    const bytes = binaries[Number(Reflect.get(Object(value), mark))];
    return bytes === undefined ? value : Buffer.from(bytes);
  };
  return JSON.parse(json, binaries.length === 0 ? undefined : putBack);
}

function viewBytes(value: unknown): Uint8Array | undefined {
  if (typeof value !== "object") return undefined;
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  return types.isArrayBuffer(value) ? new Uint8Array(value) : undefined;
}
