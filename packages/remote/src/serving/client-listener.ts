/* Listens for clients without the disk, and gives each connection to the sessions of its key. */
import {
  type Cancel,
  checkLive,
  deviceTroubleOf,
  type Listener,
  type Logger,
  Mutex,
  onAbort,
  optionsOf,
  SILENT_LOGGER,
} from "@holdfast/environment/internal";
import { equalBytes } from "@holdfast/wire-format/internal";
import { throwIfAborted } from "../deadlines.ts";
import { CLIENT_LIMITS } from "../limits.ts";
import type { RemotePorts, ServicePorts } from "../ports.ts";
import type { Host } from "../state/served-volume.ts";
import { hostingOf } from "./call-runner.ts";
import {
  type AllowedClient,
  type ClientService,
  entriesOf,
  type KeyEntry,
  SERVE_CHECKS,
  type ServeClientsOptions,
} from "./client-options.ts";
import { KeySessions } from "./key-sessions.ts";
import { type ListenerState, newListenerState } from "./served-session.ts";

/**
 * Lets clients without the disk use a volume through its member.
 *
 * @throws TransportError if the service cannot listen at its address.
 */
export function serveClients(
  host: Required<Omit<Host, "clock">>,
  options: ServeClientsOptions,
  ports: ServicePorts,
): Promise<ClientService> {
  return ClientListener.start({ ...host, clock: ports.clock }, options, ports);
}

/** Listens for clients without the disk and serves them, for as long as one membership of this process lasts. */
class ClientListener implements ClientService {
  readonly #shared: ListenerState;
  readonly #ending: AbortSignal;
  readonly #keys: Map<string, KeySessions> = new Map();
  readonly #changes: Mutex = new Mutex();
  #listener: Listener | undefined;
  #unwatch: Cancel = () => {};
  #closing: Promise<void> | undefined;

  private constructor({ volume, member, clock }: Required<Host>, ports: RemotePorts, log: Logger) {
    this.#ending = member.ending;
    this.#shared = newListenerState({
      host: { hosting: hostingOf(volume), member, clock },
      limits: CLIENT_LIMITS,
      ports,
      log,
    });
  }

  static async start(
    host: Required<Host>,
    options: ServeClientsOptions,
    ports: ServicePorts,
  ): Promise<ClientService> {
    const {
      listen,
      clients,
      log = SILENT_LOGGER,
      signal,
      outlastsDiskFailure = false,
    } = optionsOf(options, SERVE_CHECKS);
    checkLive(signal, "serving clients");
    SERVE_CHECKS.listen("options.listen", listen);
    const service = new ClientListener(host, ports, log);
    try {
      await service.setClients(clients);
      await service.#listen(listen, ports, outlastsDiskFailure);
      checkLive(signal, "serving clients");
      return service;
    } catch (error) {
      await service.close();
      throw error;
    }
  }

  get address(): string {
    return this.#listener?.address ?? "";
  }

  get clientsCount(): number {
    return this.#shared.clients.size;
  }

  async setClients(clients: readonly AllowedClient[]): Promise<void> {
    const entries = entriesOf(clients);
    if (this.#closing === undefined) await this.#changes.run(() => this.#replace(entries));
  }

  close(): Promise<void> {
    this.#closing ??= this.#changes.run(async () => {
      await this.#listener?.close();
      // The clients' keys stay registered while their sessions are closed, so that a handshake that is under way does
      // not fail as if its key were revoked.
      await Promise.all(
        Array.from(this.#keys.values(), (key) => key.group.dismiss().then(() => key.group.close())),
      );
      this.#unwatch();
    });
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #listen(address: string, ports: ServicePorts, outlastsDiskFailure: boolean): Promise<void> {
    const { log } = this.#shared;
    const findSecret = (name: string): Uint8Array | undefined => this.#keys.get(name)?.entry.secret;
    const transport = ports.transportOf(findSecret, log);
    this.#listener = await transport.listen(address, (stream) => {
      const key = this.#keys.get(stream.identity ?? "");
      if (key === undefined) stream.destroy();
      else key.accept(stream);
    });
    throwIfAborted(this.#ending);
    // When the membership ends, the clients' sessions are ended before their calls can fail. So the clients repeat
    // their reads through another member, and do not get errors.
    this.#unwatch = onAbort(this.#ending, () => {
      const failure = deviceTroubleOf(this.#ending.reason);
      this.#shared.failure = failure;
      for (const { group } of this.#keys.values()) {
        if (failure === undefined) void group.close();
        else group.abandon(failure);
      }
      if (failure === undefined || !outlastsDiskFailure) void this.close();
    });
  }

  async #replace(entries: ReadonlyMap<string, KeyEntry>): Promise<void> {
    for (const [name, key] of this.#keys) {
      if (isSame(key.entry, entries.get(name))) continue;
      this.#keys.delete(name);
      await key.group.close();
    }
    for (const [name, entry] of entries) {
      if (this.#keys.has(name)) continue;
      const key = new KeySessions(entry, this.#shared);
      this.#keys.set(name, key);
      await key.group.start();
    }
  }
}

function isSame(entry: KeyEntry, other: KeyEntry | undefined): boolean {
  return other !== undefined && equalBytes(entry.secret, other.secret) && termsOf(entry) === termsOf(other);
}

function termsOf({ read, write, manage, connections }: KeyEntry): string {
  return JSON.stringify([read, write, manage, connections]);
}
