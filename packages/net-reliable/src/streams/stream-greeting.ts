/*
 * The greeting of a stream's connection. Both ends prove that they know the key before they accept any other frame.
 *
 * The server begins with the same challenge as for a session. The client's answer selects a session or a stream. A proof covers the side's
 * label, the nonces and the message. The labels differ from those of sessions, so a proof cannot be replayed there. A ticket's secret is
 * sent through a session, so only the invited member can use the ticket.
 */
import { type Cryptography, utf8 } from "@holdfast/environment";
import { LONE_FRAME_BYTES } from "@holdfast/wire-format/stable";
import { COMMAND_STREAM_GREETING, COMMAND_STREAM_WELCOME, REFUSAL } from "../codes.ts";
import { NO_PROOF, frameOutside, isProven, prove } from "../greeting-frames.ts";
import { type Nonces, type SessionIdentity, decodeGreetingPart } from "../greeting.ts";
import { StreamGreeting, StreamWelcome } from "./stream-greeting-layouts.ts";

/** Version of the protocol of streams; both sides must have the same. */
export const STREAM_VERSION = 5;

/** Bytes of a whole greeting's frame. */
export const STREAM_GREETING_FRAME_BYTES: number = LONE_FRAME_BYTES + StreamGreeting.sizeBytes;
/** Bytes of a whole welcome's frame. */
export const STREAM_WELCOME_FRAME_BYTES: number = LONE_FRAME_BYTES + StreamWelcome.sizeBytes;

const CLIENT_LABEL = utf8.encode("holdfast stream client 1\n");
const SERVER_LABEL = utf8.encode("holdfast stream server 1\n");

/** The values that both ends must share. */
export interface StreamGreetingKey {
  readonly identity: SessionIdentity;
  readonly cryptography: Cryptography;
}

/** The identity of the dialling side. */
export type StreamCaller = Pick<StreamGreeting, "rid" | "term" | "ticket" | "nonce">;

/** The greeting that answers a challenge, as a frame. `secret` is empty without a ticket. */
export function streamGreetingFrame(
  caller: StreamCaller,
  { identity, cryptography }: StreamGreetingKey,
  challengeNonce: Uint8Array,
  secret: Uint8Array,
): Uint8Array {
  const { fsid, formatHash, key } = identity;
  const body = StreamGreeting.encode({
    ...caller,
    version: STREAM_VERSION,
    fsid,
    formatHash,
    proof: NO_PROOF,
  });
  prove([CLIENT_LABEL, challengeNonce, secret], body, key, cryptography);
  return frameOutside(COMMAND_STREAM_GREETING, body);
}

/**
 * Returns 0 for a valid greeting, otherwise a refusal code.
 *
 * @param body - The bytes of `greeting`.
 * @param secretOf - Returns the secret of its ticket, or undefined if this caller has no such ticket.
 */
export function judgeStreamGreeting(
  greeting: StreamGreeting,
  body: Uint8Array,
  { identity, cryptography }: StreamGreetingKey,
  challengeNonce: Uint8Array,
  secretOf: (greeting: StreamGreeting) => Uint8Array | undefined,
): number {
  if (greeting.version !== STREAM_VERSION) return REFUSAL.WRONG_VERSION;
  if (greeting.fsid !== identity.fsid) return REFUSAL.WRONG_VOLUME;
  const secret = secretOf(greeting);
  const salt = [CLIENT_LABEL, challengeNonce, secret ?? NO_PROOF];
  if (!isProven(salt, body, identity.key, cryptography)) return REFUSAL.BAD_PROOF;
  if (secret === undefined) return REFUSAL.BAD_GREETING;
  if (greeting.formatHash !== identity.formatHash) return REFUSAL.WRONG_FORMAT;
  return greeting.rid === 0n ? REFUSAL.BAD_GREETING : 0;
}

/** The answer to a greeting, as a frame. */
export function streamWelcomeFrame(
  refusal: number,
  { identity, cryptography }: StreamGreetingKey,
  nonces: Nonces,
): Uint8Array {
  const body = StreamWelcome.encode({ refusal, proof: NO_PROOF });
  prove([SERVER_LABEL, nonces.client, nonces.server], body, identity.key, cryptography);
  return frameOutside(COMMAND_STREAM_WELCOME, body);
}

/**
 * The refusal code in a welcome: 0 if accepted, BAD_PROOF if its sender does not know the key.
 *
 * @throws SessionError `ERR_HOLDFAST_SESSION_GREETING` when it is malformed.
 */
export function judgeStreamWelcome(
  body: Uint8Array,
  { identity, cryptography }: StreamGreetingKey,
  nonces: Nonces,
): number {
  const { refusal } = decodeGreetingPart(StreamWelcome, body);
  const salt = [SERVER_LABEL, nonces.client, nonces.server];
  return isProven(salt, body, identity.key, cryptography) ? refusal : REFUSAL.BAD_PROOF;
}
