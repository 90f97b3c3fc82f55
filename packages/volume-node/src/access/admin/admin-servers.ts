/*
 * Serves commands at several sockets of one member, since a command may be able to see only one of their directories.
 */
import { TransportError } from "@holdfast/environment";
import { nodePorts } from "@holdfast/platform-node";
import { type LocalListenerOptions, serveLocally } from "@holdfast/remote";
import { publishSocket, removeSocket } from "./admin-socket.ts";

/** The sockets at which one member serves commands. */
export interface AdminServers {
  /** The preferred address, which is shown to users and programs. */
  readonly address: string;
  /** Stops serving and removes the sockets. */
  close(): Promise<void>;
}

/**
 * Listens at each of `addresses` that is usable.
 *
 * @throws TransportError when there is none.
 */
export async function startAdminServers({
  addresses,
  ...options
}: Omit<LocalListenerOptions, "address"> & { readonly addresses: readonly string[] }): Promise<AdminServers> {
  const servers = new Map<string, Pick<AdminServers, "close">>();
  let failure: TransportError | undefined;
  for (const address of addresses) {
    try {
      servers.set(address, await serveLocally({ ...options, address }, nodePorts));
    } catch (error) {
      // For example, the file system does not support sockets. Another address may work.
      if (!(error instanceof TransportError)) throw error;
      failure = error;
      const facts = { event: "run.socket-unavailable", address, err: error };
      options.log.info(facts, "commands are not served at this socket");
    }
  }
  const [first] = servers.keys();
  if (first === undefined) throw failure ?? new RangeError("commands need an address");
  const close = async (): Promise<void> => {
    for (const [address, server] of servers) {
      await server.close();
      await removeSocket(address);
    }
  };
  try {
    for (const address of servers.keys()) await publishSocket(address);
  } catch (error) {
    await close();
    throw error;
  }
  return { address: first, close };
}
