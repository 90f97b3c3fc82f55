/* The options and the result of `volume.serveClients`. */
/// <reference lib="esnext.disposable" preserve="true" />
import {
  checkBoolean,
  checkSignal,
  integerIn,
  type Logger,
  objectWith,
  type OptionChecks,
  optionsOf,
  wrongType,
} from "@holdfast/environment/internal";
import { checkClientAddress } from "../address.ts";
import { type ClientKey, parseClientKey } from "../key.ts";
import { CLIENTS_MAX, CLIENTS_PER_KEY } from "../limits.ts";
import { checkRights, type WrittenRights } from "../rights.ts";

/** A key and its rights. */
export interface AllowedClient extends Partial<WrittenRights> {
  /** The result of `makeClientKey`, or the content of a key file. */
  readonly key: string | Uint8Array;
  /** The maximum number of concurrent clients with this key at one member; 1,024 by default. */
  readonly connections?: number;
}

/** How to serve clients without the disk. */
export interface ServeClientsOptions {
  /** `tls://HOST:PORT`; port 0 picks a free one. */
  readonly listen: string;
  readonly clients: readonly AllowedClient[];
  /** If true, the service goes on listening after a failure of the disk has ended the membership, and tells clients that error until it is closed. */
  readonly outlastsDiskFailure?: boolean | undefined;
  /** A pino logger, or anything shaped like one; silent by default. */
  readonly log?: Logger;
  /** Cancels the start. It has no effect on a service that has started. */
  readonly signal?: AbortSignal | undefined;
}

/** A listener for clients. It is closed at the latest when its volume closes, unless it outlasts a failure of the disk. */
export interface ClientService extends AsyncDisposable {
  /** The address with its port filled in. */
  readonly address: string;
  /** The clients that have a session now. */
  readonly clientsCount: number;
  /** Replaces the keys. The sessions of a key that is missing or has changed end at once. */
  setClients(clients: readonly AllowedClient[]): Promise<void>;
  /** Stops listening, and gives the clients 3 s to finish their writes and go to other members. Idempotent. */
  close(): Promise<void>;
}

/** An {@link AllowedClient}, checked and complete. */
export interface KeyEntry extends ClientKey, WrittenRights {
  readonly connections: number;
}

/** Checks of {@link AllowedClient}. */
export const CLIENT_CHECKS: OptionChecks<AllowedClient> = {
  key: parseClientKey,
  read: checkRights,
  write: checkRights,
  manage: checkRights,
  connections: integerIn(1, CLIENTS_MAX),
};

/** Checks of {@link ServeClientsOptions}. */
export const SERVE_CHECKS: OptionChecks<ServeClientsOptions> = {
  listen: checkClientAddress,
  clients: (_name, clients) => entriesOf(clients),
  outlastsDiskFailure: checkBoolean,
  log: objectWith("debug", "info", "warn", "error"),
  signal: checkSignal,
};

/** The clients by their names. @throws TypeError or RangeError that names what is wrong. */
export function entriesOf(clients: unknown): ReadonlyMap<string, KeyEntry> {
  // A string in place of a client object is probably a secret key, so this error does not quote the value.
  if ([clients].flat().some((client) => typeof client === "string"))
    throw new TypeError("clients must be an array of objects, like [{ key, read, write }]");
  if (!Array.isArray(clients)) throw wrongType("clients", "an array", clients);
  const entries = new Map<string, KeyEntry>();
  for (const [index, given] of clients.entries()) {
    const client = optionsOf<AllowedClient>(given, CLIENT_CHECKS, `clients[${index}]`);
    const { read = [], write = [], manage = [], connections = CLIENTS_PER_KEY } = client;
    const key = parseClientKey(`clients[${index}].key`, client.key);
    if (entries.has(key.name)) throw new RangeError(`clients has two keys with the name "${key.name}"`);
    entries.set(key.name, { ...key, read: [...read], write: [...write], manage: [...manage], connections });
  }
  return entries;
}
