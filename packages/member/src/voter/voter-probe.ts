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

/**
 * Knocks, and waits for the member's event loop. The kernel takes a connection for a blocked process too, but only the event loop answers
 * or closes it. Resolves at once if the socket cannot be reached, and when `signal` aborts.
 */
export async function awaitTurnAt(
  transport: Transport,
  socket: string | undefined,
  signal: AbortSignal,
): Promise<void> {
  if (socket !== undefined) await hearAt(transport, { address: socket, signal }, () => true);
}

/** True if that voter answers at its address before `signal` aborts. */
export function probeVoter(transport: Transport, peer: Peer, signal: AbortSignal): Promise<boolean> {
  const expected = probeAnswerOf(peer.rid);
  let matchedBytes = 0;
  return hearAt(transport, { address: peer.address, signal }, (bytes) => {
    if (!bytes.every((byte, index) => byte === expected[matchedBytes + index])) return false;
    matchedBytes += bytes.length;
    return matchedBytes === RID_BYTES ? true : undefined;
  });
}

/** Connects, and resolves with the first verdict on the bytes that arrive. False if the connection fails or ends before that. */
async function hearAt(
  transport: Transport,
  { address, signal }: { readonly address: string; readonly signal: AbortSignal },
  judge: (bytes: Uint8Array) => boolean | undefined,
): Promise<boolean> {
  let stream: ByteStream;
  try {
    stream = await transport.dial(address, signal);
  } catch (error) {
    if (error instanceof TransportError || error instanceof CancelledError) return false;
    throw error;
  }
  const outcome = deferred<boolean>();
  const unwatch = onAbort(signal, () => outcome.resolve(false));
  stream.start({
    data: (bytes) => {
      const verdict = judge(bytes);
      if (verdict !== undefined) outcome.resolve(verdict);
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
