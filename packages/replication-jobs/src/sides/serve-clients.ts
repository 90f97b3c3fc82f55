/*
 * Gives sides of this host to clients of other hosts. Each client has a key, a side and rights of its own, and sees nothing of the others:
 * behind the one listener each has sessions of its own, which know only its key and its side.
 */
import type { ByteStream, Listener, Logger } from "@holdfast/environment";
import { type ServerSessions, startServerSessions } from "@holdfast/net-reliable";
import { createNodeTransport, nodePorts, Switchboard } from "@holdfast/platform-node";
import { type EndpointAccess, serveEndpoint } from "@holdfast/replication";
import { REMOTE_TIMING } from "./remote-timing.ts";

/** An allowed client. */
export interface Client extends EndpointAccess {
  readonly name: string;
  /** At least 16 bytes that only the client and this host know. */
  readonly key: Uint8Array;
}

/** A running service for clients. */
export interface ClientsService {
  /** Where clients connect. */
  readonly address: string;
  /** Ends all connections; the endpoints stay open. */
  close(): Promise<void>;
}

/**
 * Listens for clients.
 *
 * @throws TransportError if it can't listen at `listenAddress`, a `tls://HOST:PORT`.
 */
export async function serveClients(
  clients: readonly Client[],
  listenAddress: string,
  log: Logger,
): Promise<ClientsService> {
  const board = new Switchboard();
  const keys = new Map(clients.map(({ name, key }) => [name, key]));
  const services: ServerSessions[] = [];
  const closeAll = async (listener?: Listener): Promise<void> => {
    await listener?.close();
    await Promise.all(services.map((service) => service.close()));
  };
  try {
    for (const [number, client] of clients.entries())
      services.push(
        await startServerSessions(
          {
            identity: { key: client.key },
            listenAddress: placeOf(number),
            timing: REMOTE_TIMING,
            ...serveEndpoint(client),
          },
          { ...nodePorts, transport: board, log },
        ),
      );
    const places = new Map(clients.map(({ name }, number) => [name, placeOf(number)]));
    const accept = (stream: ByteStream): void => {
      const place = places.get(stream.identity ?? "");
      if (place === undefined) stream.destroy();
      else board.offer(place, stream);
    };
    const transport = createNodeTransport({ findKey: (name) => keys.get(name), log });
    const listener = await transport.listen(listenAddress, accept);
    return { address: listener.address, close: () => closeAll(listener) };
  } catch (error) {
    await closeAll();
    throw error;
  }
}

/** Client names may contain characters that an address cannot. */
function placeOf(number: number): string {
  return `stream:client-${number}`;
}
