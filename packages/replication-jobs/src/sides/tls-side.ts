/*
 * A side on another host, through TLS: each client has a name and a key of its own, and is given its own part by the other host.
 */
import { type ClientSession, startClientSession } from "@holdfast/net-reliable";
import { createNodeTransport, nodePorts } from "@holdfast/platform-node";
import { REMOTE_TIMING } from "./remote-timing.ts";

/** The address of the other host, and the credentials of the client. */
export interface TlsSide {
  readonly client: string;
  readonly host: string;
  readonly port: number;
  readonly key: Uint8Array;
}

/**
 * Begins a session with the other host.
 *
 * @throws TransportError `ERR_HOLDFAST_DIAL` if the host does not answer, or refuses the name or the key.
 */
export async function startTlsSession(side: TlsSide, signal?: AbortSignal): Promise<ClientSession> {
  const { client: identity, host, port, key } = side;
  const transport = createNodeTransport({ key, identity });
  const address = `tls://${host.includes(":") ? `[${host}]` : host}:${port}`;
  // A session retries for ever, so dial once first to report a wrong address or key.
  (await transport.dial(address, signal)).destroy();
  return startClientSession(
    { identity: { key }, address, timing: REMOTE_TIMING },
    { ...nodePorts, transport },
  );
}
