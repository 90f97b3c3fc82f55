import { encodeFrame } from "@holdfast/wire-format/stable";
import { COMMAND_HEARTBEAT } from "./codes.ts";

const EMPTY = new Uint8Array(0);

/** Bits of a heartbeat's error field. A peer that does not know them ignores them, and so never agrees to sleep. */
export const HEARTBEAT_BITS = {
  /** The sender needs no heartbeats except those that it asks for. This holds until a heartbeat without the bit. */
  sleep: 1,
  /** The sender asks for a frame at once. */
  ping: 2,
} as const;

/**
 * A frame without a sequence number. It shows that the sender is alive, and acknowledges everything up to `recvSeq`.
 *
 * @param idleMs - How much later than usual the next one comes, unless a numbered frame passes first.
 */
export function heartbeatFrame(recvSeq: number, idleMs = 0, bits = 0): Uint8Array {
  return encodeFrame(
    { seq: 0, recvSeq, id: idleMs, command: COMMAND_HEARTBEAT, error: bits, flags: 0 },
    EMPTY,
  );
}
