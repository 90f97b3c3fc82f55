/* The ports of clients and of the members that serve them. */
import type { Clock, Cryptography, Logger, Random, Transport } from "@holdfast/environment";
import type { ClientKey } from "./key.ts";

/** The ports of both sides. */
export interface RemotePorts {
  readonly clock: Clock;
  readonly random: Random;
  readonly cryptography: Cryptography;
  /** The limit of the JavaScript heap, if there is one. A small one lets fewer scans be open. */
  readonly heapBytes?: number;
}

/** The ports of a client. */
export interface ClientPorts extends RemotePorts {
  /** The default name of the client in lists of locks. */
  readonly processName: string;
  /** Returns a transport whose connections authenticate with this key. */
  transportOf(key: ClientKey): Transport;
  /** Waits until this process may dial, and resolves with the function that ends its turn. Without it, no dial waits. */
  takeDialTurn?(signal: AbortSignal): Promise<() => void>;
}

/** The ports of a member that serves clients. */
export interface ServicePorts extends RemotePorts {
  /** A transport that accepts a connection only with the secret of its name, and gives that name as the stream's `identity`. */
  transportOf(secretOf: (name: string) => Uint8Array | undefined, log: Logger): Transport;
}

/** The ports of both ends of a local socket. */
export interface LocalPorts extends RemotePorts {
  readonly transport: Transport;
}
