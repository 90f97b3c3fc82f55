import { encodeFrame } from "@holdfast/wire-format/stable";
import { COMMAND_HEARTBEAT } from "./codes.ts";

const EMPTY = new Uint8Array(0);

/**
 * A frame without a sequence number. It shows that the sender is alive, and acknowledges everything up to `recvSeq`.
 *
 * @param idleMs - How much later than usual the next one comes, unless a numbered frame passes first.
 */
export function heartbeatFrame(recvSeq: number, idleMs = 0): Uint8Array {
  return encodeFrame({ seq: 0, recvSeq, id: idleMs, command: COMMAND_HEARTBEAT, error: 0, flags: 0 }, EMPTY);
}
