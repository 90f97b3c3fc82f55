/*
 * A TLS handshake whose first message has a chosen size, which shows whether a path carries packets of that size.
 *
 * The padding is a list of application protocols (RFC 7301). A listener that has no such list ignores it, so members of every release answer.
 */
import { connect } from "node:tls";
import { parseAddress } from "./address.ts";
import { dialled } from "./dialling.ts";
import { malformed, transportError } from "./failures.ts";
import { derivePsk, dialWithPsk, objectionWithoutPsk, SHARED_IDENTITY } from "./psk.ts";

/** A protocol's name has at most 255 bytes. */
const NAME_BYTES = 250;

/** Node.js offers a post-quantum key by default, which fills a packet without any padding. */
const SMALL_KEY_CURVE = "prime256v1";

/** Options of {@link tryHandshake}. */
export interface HandshakeOptions {
  readonly key: Uint8Array;
  readonly paddingBytes: number;
  readonly signal: AbortSignal;
}

/** Connects to a `tls://` address and hangs up. @throws TransportError `ERR_HOLDFAST_DIAL`; CancelledError when `signal` aborts. */
export async function tryHandshake(
  address: string,
  { key, paddingBytes, signal }: HandshakeOptions,
): Promise<void> {
  const target = parseAddress(address);
  if (target?.type !== "tls") throw transportError("ERR_HOLDFAST_DIAL", address, malformed(address));
  const names = Array.from({ length: Math.ceil(paddingBytes / NAME_BYTES) }, (_, index) =>
    `padding-${index}`.padEnd(NAME_BYTES, "-"),
  );
  const socket = connect({
    ...dialWithPsk(derivePsk(key), SHARED_IDENTITY),
    ...(names.length > 0 && { ALPNProtocols: names }),
    ecdhCurve: SMALL_KEY_CURVE,
    host: target.host,
    port: target.port,
  });
  await dialled(
    { socket, address, readyEvent: "secureConnect", objection: () => objectionWithoutPsk(socket) },
    signal,
  );
  // The other side hangs up too, and its reset says nothing about the path.
  socket.on("error", () => {}).destroy();
}
