/*
 * Probes whether one voter can reach another: the voter dials, and the other's listener answers with its rid.
 *
 * A successful dial is not enough, because a loopback address leads to another process on each host.
 */
import {
  type ByteStream,
  CancelledError,
  defer,
  hasCode,
  onAbort,
  type Transport,
  TransportError,
  unlessError,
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
  const stream = await unlessError(transport.dial(socket), TransportError);
  stream?.destroy();
  return stream !== undefined;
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
  if (socket !== undefined)
    await expectAnswer(transport, { address: socket, expected: new Uint8Array() }, signal);
}

/** True if that voter answers at its address before `signal` aborts. */
export async function probeVoter(transport: Transport, peer: Peer, signal: AbortSignal): Promise<boolean> {
  const question = { address: peer.address, expected: probeAnswerOf(peer.rid) };
  return (await expectAnswer(transport, question, signal)) === "expected";
}

/** Dials an address and compares its answer. "refused" means that nothing listens there; "unreached" is any other failure of the dial. */
export async function expectAnswer(
  transport: Transport,
  { address, expected }: { readonly address: string; readonly expected: Uint8Array },
  signal: AbortSignal,
): Promise<"expected" | "other" | "refused" | "unreached"> {
  let stream: ByteStream;
  try {
    stream = await transport.dial(address, signal);
  } catch (error) {
    if (!(error instanceof TransportError || error instanceof CancelledError)) throw error;
    return hasCode(error.cause, "ECONNREFUSED") ? "refused" : "unreached";
  }
  const outcome = Promise.withResolvers<boolean>();
  let matchedBytes = 0;
  using _watch = defer(onAbort(signal, () => outcome.resolve(false)));
  stream.start({
    data: (bytes) => {
      if (!bytes.every((byte, index) => byte === expected[matchedBytes + index])) outcome.resolve(false);
      matchedBytes += bytes.length;
      if (matchedBytes === expected.length) outcome.resolve(true);
    },
    closed: () => outcome.resolve(false),
    drained: () => {},
  });
  using _ = defer(() => stream.destroy());
  return !signal.aborted && (await outcome.promise) ? "expected" : "other";
}
