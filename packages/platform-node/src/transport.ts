/*
 * Streams over TCP, TLS and Unix sockets.
 *
 * Bytes in the clear never leave the host: a TCP address must be a loopback one, at dialling and at listening, and a
 * name that turns out to mean another host is hung up before a byte is sent.
 */
import { availableParallelism } from "node:os";
import { connect, createServer, type Server, type Socket } from "node:net";
import {
  connect as connectTls,
  type ConnectionOptions,
  createServer as createTlsServer,
  type TLSSocket,
} from "node:tls";
import {
  type ByteStream,
  type Listener,
  type Logger,
  type OptionChecks,
  SILENT_LOGGER,
  type Transport,
} from "@holdfast/environment";
import {
  checkBoolean,
  checkBytes,
  checkFunction,
  checkOptions,
  checkSignal,
  checkText,
  checkUnknownFields,
  messageOf,
  numberIn,
  objectWith,
  secretly,
  textUpTo,
} from "@holdfast/environment/stable";
import {
  type HostAddress,
  type StreamAddress,
  formatHostAddress,
  isLoopback,
  parseAddress,
} from "./address.ts";
import { dialled, whenNotFull } from "./dialling.ts";
import { cancelledDial, insecure, keyless, malformed, transportError } from "./failures.ts";
import { HANDSHAKE_TIMEOUT_MS, Handshakes } from "./handshakes.ts";
import { listening, stopListening } from "./listening.ts";
import { Polling } from "./polling.ts";
import { derivePsk, dialWithPsk, listenWithPsk, objectionWithoutPsk, SHARED_IDENTITY } from "./psk.ts";
import { readDialled, readTarget, takeOver } from "./reading.ts";
import { type SocketPath, shortSocketPath } from "./socket-path.ts";
import { SocketStream } from "./socket-stream.ts";

/** {@link NodeTransportOptions.pollMaxUs} by default, as Linux's halt polling has it (`halt_poll_ns`). */
const POLL_MAX_US = 200;

/** Longest name of a client. */
const IDENTITY_LENGTH_MAX = 64;

/** The TLS and polling settings of a transport. */
export interface NodeTransportOptions {
  /** A secret of any length that both sides know. The TLS key is derived from it. Without a key, TLS is not available. */
  readonly key?: Uint8Array;
  /** The name under which this side dials a listener that has a key for each client; letters of any kind, at most 64. */
  readonly identity?: string;
  /**
   * Returns the key of a client by its name, or undefined for an unknown name. It replaces the single `key` for all clients. A stream
   * reports the name as its `identity`.
   */
  findKey?(identity: string): Uint8Array | undefined;
  /** Logs peers that do not know the key, at most one line in 10 s; silent by default. */
  readonly log?: Logger;
  /**
   * The longest time, in microseconds, for which the transport busy-polls for bytes if recent waits were that short.
   * The default is 200, or 0 (never poll) on a host with one processor.
   */
  readonly pollMaxUs?: number;
  /** False: listeners and connections do not keep the process alive. Default true. */
  readonly keepsAlive?: boolean;
}

const TRANSPORT_OPTIONS: OptionChecks<NodeTransportOptions> = {
  key: secretly(checkBytes, "a Uint8Array"),
  identity: textUpTo(IDENTITY_LENGTH_MAX),
  findKey: checkFunction,
  log: objectWith("debug", "info", "warn", "error"),
  pollMaxUs: numberIn(0, Infinity),
  keepsAlive: checkBoolean,
};

/** Counters of a transport since it was made. */
export interface NodeTransportStats {
  /** The number of failed handshakes at this transport's listeners: wrong key, unknown identity, no TLS, too slow or too many. */
  readonly refusedHandshakesCount: number;
}

/** A listening address of this process. */
export interface NodeListener extends Listener {
  /** Lets the process exit although the listener still accepts connections. */
  unref(): void;
}

/** The transport of this process. */
export interface NodeTransport extends Transport {
  listen(address: string, accept: (stream: ByteStream) => void): Promise<NodeListener>;
  /** Counters for tests and metrics. */
  stats(): NodeTransportStats;
}

/**
 * Makes a transport: TCP within this host (`tcp://HOST:PORT`, without Nagle's delay), Unix sockets (`unix:/PATH`) and,
 * given a key, TLS 1.3 with that key (`tls://HOST:PORT`).
 *
 * Dialling and listening throw {@link TransportError} `ERR_HOLDFAST_ADDRESS_INSECURE` when bytes would leave this host
 * in the clear, or for TLS without a key.
 */
export function createNodeTransport(options: NodeTransportOptions = {}): NodeTransport {
  checkOptions<NodeTransportOptions>("options", options, TRANSPORT_OPTIONS);
  checkUnknownFields("options", options, TRANSPORT_OPTIONS);
  return new SocketTransport(options);
}

class SocketTransport implements NodeTransport {
  readonly #psk: Buffer | undefined;
  readonly #identity: string;
  readonly #findKey: ((identity: string) => Uint8Array | undefined) | undefined;
  readonly #log: Logger;
  readonly #polling: Polling;
  readonly #keepsAlive: boolean;
  #refusedHandshakesCount = 0;

  constructor(options: NodeTransportOptions) {
    const { key, identity = SHARED_IDENTITY, log = SILENT_LOGGER, pollMaxUs = defaultPollMaxUs() } = options;
    this.#psk = key === undefined ? undefined : derivePsk(key);
    this.#identity = identity;
    this.#findKey = options.findKey?.bind(options);
    this.#log = log;
    this.#polling = new Polling(pollMaxUs);
    this.#keepsAlive = options.keepsAlive ?? true;
  }

  async dial(address: string, signal?: AbortSignal): Promise<ByteStream> {
    checkText("address", address);
    checkSignal("signal", signal);
    const target = dialTargetOf(address);
    if (signal?.aborted === true) throw cancelledDial(address, signal);
    const dialling =
      target.type === "tls"
        ? dialTls(
            address,
            target,
            dialWithPsk(this.#requirePsk(address), this.#identity),
            this.#polling,
            signal,
          )
        : dialPlain(address, target, this.#polling, signal);
    return this.#adopted(await dialling);
  }

  checkAddress(address: string): void {
    if (dialTargetOf(address).type === "tls") this.#requirePsk(address);
  }

  async listen(address: string, accept: (stream: ByteStream) => void): Promise<NodeListener> {
    checkText("address", address);
    checkFunction("accept", accept);
    const place = parseAddress(address);
    if (place === undefined)
      throw transportError("ERR_HOLDFAST_ADDRESS_INVALID", address, malformed(address));
    if (place.type === "tcp" && !isLoopback(place.host)) throw insecure(address, place);
    const server =
      place.type === "tls"
        ? this.#tlsServer(address, accept)
        : createServer({ noDelay: true, pauseOnConnect: true }, (socket) => {
            accept(this.#adopted(accepted(socket, address, this.#polling)));
          });
    await listening(server, place, address);
    if (place.type === "tcp" && !isBoundToLoopback(server)) {
      await stopListening(server);
      throw insecure(address, place);
    }
    if (!this.#keepsAlive) server.unref();
    return {
      address: boundAddress(server, place, address),
      ip: boundIp(server),
      isHostOnly: place.type === "unix" || isBoundToLoopback(server),
      close: () => stopListening(server),
      unref: () => void server.unref(),
    };
  }

  stats(): NodeTransportStats {
    return { refusedHandshakesCount: this.#refusedHandshakesCount };
  }

  #adopted(stream: SocketStream): SocketStream {
    if (!this.#keepsAlive) stream.unref();
    return stream;
  }

  #requirePsk(address: string): Buffer {
    if (this.#psk === undefined) throw keyless(address);
    return this.#psk;
  }

  /** The key of who dials and calls it `identity`. */
  #pskOf(identity: string): Buffer | undefined {
    if (this.#findKey === undefined) return identity === SHARED_IDENTITY ? this.#psk : undefined;
    const key = this.#findKey(identity);
    return key === undefined ? undefined : derivePsk(key);
  }

  #tlsServer(address: string, accept: (stream: ByteStream) => void): Server {
    if (this.#findKey === undefined) this.#requirePsk(address);
    const handshakes = new Handshakes(address, this.#log, () => (this.#refusedHandshakesCount += 1));
    const identities = new WeakMap<TLSSocket, string>();
    const isNamed = this.#findKey !== undefined;
    const named = (socket: TLSSocket, identity: string): void => void identities.set(socket, identity);
    const server = createTlsServer({
      ...listenWithPsk((identity) => this.#pskOf(identity), named, HANDSHAKE_TIMEOUT_MS),
      noDelay: true,
    });
    server.on("connection", (socket: Socket) => handshakes.begin(socket));
    server.on("secureConnection", (socket) => {
      handshakes.succeeded(socket);
      const stream = this.#adopted(new SocketStream(socket, peerOf(socket, "tls", address), this.#polling));
      const identity = isNamed ? identities.get(socket) : undefined;
      accept(identity === undefined ? stream : Object.assign(stream, { identity }));
    });
    server.on("tlsClientError", (error, socket) => {
      handshakes.failed(socket.remoteAddress ?? "", error);
      socket.destroy();
    });
    return server;
  }
}

/** TCP within this host and Unix sockets. */
export const nodeTransport: Transport = createNodeTransport();

function defaultPollMaxUs(): number {
  return availableParallelism() > 1 ? POLL_MAX_US : 0;
}

function accepted(socket: Socket, address: string, polling: Polling): SocketStream {
  const peer = peerOf(socket, "tcp", address);
  const reading = readTarget();
  const own = takeOver(socket, reading);
  return own === undefined
    ? new SocketStream(socket, peer, polling)
    : new SocketStream(own, peer, polling, reading);
}

async function dialPlain(
  address: string,
  target: StreamAddress,
  polling: Polling,
  signal: AbortSignal | undefined,
): Promise<SocketStream> {
  const reading = readTarget();
  const short = target.type === "unix" ? await reachable(target.path, address) : undefined;
  const where =
    target.type === "unix" ? { path: target.path, ...short } : { ...hostOf(target), noDelay: true };
  try {
    return await (short === undefined ? open() : whenNotFull({ path: short.path, address }, open, signal));
  } finally {
    short?.release();
  }

  async function open(): Promise<SocketStream> {
    const socket = connect({ ...where, onread: readDialled(reading) });
    await dialled({ socket, address, readyEvent: "connect", objection: () => objection(socket) }, signal);
    return new SocketStream(socket, address, polling, reading);
  }

  function objection({ remoteAddress }: Socket): string | undefined {
    if (target.type === "unix" || remoteAddress === undefined || isLoopback(remoteAddress)) return undefined;
    return `${target.host} is ${remoteAddress}, another host, and connections to other hosts must use TLS`;
  }
}

async function reachable(path: string, address: string): Promise<SocketPath> {
  try {
    return await shortSocketPath(path);
  } catch (cause) {
    throw transportError("ERR_HOLDFAST_DIAL", address, messageOf(cause), cause);
  }
}

async function dialTls(
  address: string,
  target: HostAddress,
  options: ConnectionOptions,
  polling: Polling,
  signal: AbortSignal | undefined,
): Promise<SocketStream> {
  const socket = connectTls({ ...options, ...hostOf(target) });
  socket.setNoDelay(true);
  const objection = (): string | undefined => objectionWithoutPsk(socket);
  await dialled({ socket, address, readyEvent: "secureConnect", objection }, signal);
  return new SocketStream(socket, address, polling);
}

function hostOf({ host, port }: HostAddress): { readonly host: string; readonly port: number } {
  return { host, port };
}

/** A name may mean another address than it says. */
function isBoundToLoopback(server: Server): boolean {
  const ip = boundIp(server);
  return ip !== undefined && isLoopback(ip);
}

function boundIp(server: Server): string | undefined {
  const bound = server.address();
  return typeof bound === "string" ? undefined : bound?.address;
}

function boundAddress(server: Server, place: StreamAddress, address: string): string {
  const bound = server.address();
  if (place.type === "unix" || bound === null || typeof bound === "string") return address;
  return formatHostAddress({ ...place, port: bound.port });
}

function peerOf(
  { remoteAddress, remotePort }: Socket,
  type: HostAddress["type"],
  listenAddress: string,
): string {
  // A Unix socket's dialler has no address; a TCP one that is gone already has none any more.
  if (remoteAddress === undefined || remotePort === undefined) return `a dialler of ${listenAddress}`;
  return formatHostAddress({ type, host: remoteAddress, port: remotePort });
}

function dialTargetOf(address: string): StreamAddress {
  const target = parseAddress(address);
  if (target === undefined || (target.type !== "unix" && target.port === 0))
    throw transportError("ERR_HOLDFAST_DIAL", address, malformed(address));
  if (target.type === "tcp" && !isLoopback(target.host)) throw insecure(address, target);
  return target;
}
