/*
 * Probes whether one voter can reach another: the voter dials, and the other's listener answers with its rid.
 *
 * A successful dial is not enough, because a loopback address leads to another process on each host.
 */
import {
  type ByteStream,
  CancelledError,
  deferred,
  onAbort,
  type Transport,
  TransportError,
} from "@holdfast/environment/internal";
import type { Peer } from "@holdfast/quorum";

const RID_BYTES = 8;

/** The bytes with which a voter answers a probe: its rid, little-endian. */
export function probeAnswerOf(rid: bigint): Uint8Array {
  const bytes = new Uint8Array(RID_BYTES);
  new DataView(bytes.buffer).setBigUint64(0, rid, true);
  return bytes;
}

/** Wakes a voter that rests. True if its socket has taken the connection: an address may lead to another process. */
export async function knockAt(transport: Transport, socket: string | undefined): Promise<boolean> {
  if (socket === undefined) return false;
  try {
    (await transport.dial(socket)).destroy();
    return true;
  } catch (error) {
    if (error instanceof TransportError) return false;
    throw error;
  }
}

/** True if that voter answers at its address before `signal` aborts. */
export async function probeVoter(transport: Transport, peer: Peer, signal: AbortSignal): Promise<boolean> {
  let stream: ByteStream;
  try {
    stream = await transport.dial(peer.address, signal);
  } catch (error) {
    if (error instanceof TransportError || error instanceof CancelledError) return false;
    throw error;
  }
  const expected = probeAnswerOf(peer.rid);
  const outcome = deferred<boolean>();
  let matchedBytes = 0;
  const unwatch = onAbort(signal, () => outcome.resolve(false));
  stream.start({
    data: (bytes) => {
      if (!bytes.every((byte, index) => byte === expected[matchedBytes + index])) outcome.resolve(false);
      matchedBytes += bytes.length;
      if (matchedBytes === RID_BYTES) outcome.resolve(true);
    },
    closed: () => outcome.resolve(false),
    drained: () => {},
  });
  try {
    return !signal.aborted && (await outcome.promise);
  } finally {
    unwatch();
    stream.destroy();
  }
}
