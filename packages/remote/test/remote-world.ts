/*
 * Two members of one volume and their clients, on ports in memory.
 *
 * Each member serves clients on a network of its own, so a test can break the way to it and leave the volume whole. TLS is not
 * simulated: it tells a member whose key a connection has, and here the dialling client does.
 */
import { createHash } from "node:crypto";
import { type Cryptography, MIB, type Transport, utf8 } from "@holdfast/environment/internal";
import { type Member, openMember } from "@holdfast/member/internal";
import { formatVolume } from "@holdfast/volume/internal";
import { MemoryDevice, MemoryNetwork, MemorySessionPorts } from "@holdfast/memory-ports";
import {
  type AllowedClient,
  type ClientService,
  connect,
  type ConnectOptions,
  type RemoteVolume,
  serveClients,
} from "../src/index.ts";

/** The key of a test's client. */
export const KEY: string = `app:${"s".repeat(32)}`;

/** Virtual time in which each awaited call must end. */
const PATIENCE_MS = 60_000;

/** A member that serves clients. */
export interface Server {
  readonly member: Member;
  readonly service: ClientService;
  readonly network: MemoryNetwork;
}

/** One volume. Its time moves only in {@link finish} and {@link until}, and by `ports.clock`. */
export class RemoteWorld {
  readonly ports: MemorySessionPorts = new MemorySessionPorts();
  readonly #device: MemoryDevice = new MemoryDevice(64 * MIB);
  readonly #servers: Map<string, Server> = new Map();
  #diallingKeyName = "";

  /** Both members allow {@link KEY} with these rights. */
  static async start(
    rights: Omit<AllowedClient, "key"> = { write: ["main", "lock:*"] },
  ): Promise<RemoteWorld> {
    const world = new RemoteWorld();
    await formatVolume(world.#device, { label: "test", votes: 1, termsMax: 16 }, world.ports.random);
    for (const name of ["first", "other"]) await world.#serve(name, { key: KEY, ...rights });
    return world;
  }

  /** The member that a client tries first. */
  get first(): Server {
    return this.#serverAt(addressOf("first"));
  }

  get other(): Server {
    return this.#serverAt(addressOf("other"));
  }

  /** A client that knows both members. */
  async connect(options: Partial<ConnectOptions> = {}): Promise<RemoteVolume> {
    const transportOf = ({ name }: { readonly name: string }): Transport => ({
      listen: () => Promise.reject(new TypeError("a client does not listen")),
      dial: (address) => {
        this.#diallingKeyName = name;
        return this.#serverAt(address).network.dial(address);
      },
    });
    const { clock, random, cryptography } = this.ports;
    const ports = { clock, random, cryptography, processName: "client", transportOf };
    return await this.finish(connect([...this.#servers.keys()], { key: KEY, ...options }, ports));
  }

  /** The text of an item in "main", read by a member. */
  async stored(key: string): Promise<string | undefined> {
    return textOf(await this.finish(this.other.member.dataset().then((main) => main.get(key))));
  }

  /** Moves time until the promise has settled. */
  async finish<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    void Promise.allSettled([promise]).then(() => (isSettled = true));
    await this.until(() => isSettled);
    return await promise;
  }

  /** Moves time until the condition holds. */
  async until(condition: () => boolean): Promise<void> {
    const { clock } = this.ports;
    for (const endMs = clock.now() + PATIENCE_MS; !condition(); await clock.advance(5))
      if (clock.now() > endMs) throw new Error(`nothing came in ${PATIENCE_MS} ms of virtual time`);
  }

  async #serve(name: string, client: AllowedClient): Promise<void> {
    const { clock, random, transport, log } = this.ports;
    const cryptography: Cryptography = { ...this.ports.cryptography, sha256: () => createHash("sha256") };
    const ports = { clock, random, cryptography };
    const member = await this.finish(
      openMember({ ...ports, device: this.#device, transport, log, name, listenAddress: `memory:${name}` }),
    );
    const volume = Object.assign(member, {
      locks: member.namedLocks.locks.bind(member.namedLocks),
      overview: () => Promise.resolve({}),
    });
    const network = new MemoryNetwork(clock);
    const identifying: Transport = {
      dial: (address) => network.dial(address),
      listen: (address, accept) =>
        network.listen(address, (stream) =>
          accept(Object.assign(stream, { identity: this.#diallingKeyName })),
        ),
    };
    const options = { listen: addressOf(name), clients: [client] };
    const service = await serveClients({ volume, member }, options, {
      ...ports,
      transportOf: () => identifying,
    });
    this.#servers.set(service.address, { member, service, network });
  }

  #serverAt(address: string): Server {
    const server = this.#servers.get(address);
    if (server === undefined) throw new RangeError(`no member serves at ${address}`);
    return server;
  }
}

/** The text of a value. */
export function textOf(value: Uint8Array | undefined): string | undefined {
  return value === undefined ? undefined : utf8.decode(value);
}

function addressOf(name: string): string {
  return `tls://${name}:7000`;
}
