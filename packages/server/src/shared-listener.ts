/*
 * A voter's listener, open from the moment the voter opens the volume until it leaves.
 *
 * A voter may first serve years after it was started, but an address that is taken or malformed must fail at the start. So the voter
 * listens all the time. While it does not serve, the listener closes each connection at once. While voters probe each other, it
 * first says which voter it belongs to. After the end of its membership, it says that instead.
 *
 * The server's own member connects in memory, which does not show that the address works. So its first connection of each reign waits for
 * a check of the address. If no check passes, the member stays away and the watchdog ends the reign.
 */
import {
  type ByteStream,
  CancelledError,
  type Clock,
  defer,
  invariant,
  type Listener,
  type MemberSocket,
  type MemberSockets,
  type Transport,
  unlessAborted,
} from "@holdfast/environment/internal";
import { type PairOptions, streamPair } from "./stream-pair.ts";

/** A listener that the successive servers of one process share. */
export class SharedListener {
  /** True if other hosts cannot dial the address. */
  readonly isHostOnly: boolean;
  /** The transport for servers: they listen here, whichever address they ask for. */
  readonly transport: Transport;
  readonly #listener: Listener;
  readonly #routing: Routing;
  #socket: MemberSocket | undefined;

  private constructor(transport: Transport, listener: Listener, routing: Routing) {
    this.isHostOnly = listener.isHostOnly ?? false;
    this.#listener = listener;
    this.#routing = routing;
    this.transport = {
      dial: (address, signal) => transport.dial(address, signal),
      listen: async (_, accept) => this.#attach({ accept, isAddressChecked: false }),
    };
  }

  /**
   * Listens at an address.
   *
   * @throws {@link TransportError} `ERR_HOLDFAST_ADDRESS_IN_USE`, `ERR_HOLDFAST_ADDRESS_INVALID`, `ERR_HOLDFAST_LISTEN`.
   */
  static async open(transport: Transport, address: string): Promise<SharedListener> {
    const routing: Routing = {
      server: undefined,
      checks: new Set(),
      answer: () => undefined,
      onArrival: () => {},
    };
    const listener = await transport.listen(address, (stream) => {
      for (const check of routing.checks) check.resolve();
      routeFromOutside(routing, stream);
    });
    return new SharedListener(transport, listener, routing);
  }

  /** The address that other members dial. It may change. */
  get address(): string {
    return this.#listener.address;
  }

  /** See {@link Listener.watchAddress}. */
  watchAddress(onChange: () => void): void {
    this.#listener.watchAddress?.(onChange);
  }

  /** Also listens at a socket beside the volume, for members that share the volume but not the network. */
  async openSocket(sockets: MemberSockets, rid: bigint): Promise<void> {
    this.#socket = await sockets.listen(rid, (stream) => routeFromOutside(this.#routing, stream));
  }

  /** While this process does not serve, each connection gets the bytes that `answer` returns, if any, before it is closed. */
  answerWith(answer: () => Uint8Array | undefined): void {
    this.#routing.answer = answer;
  }

  /** Calls `onArrival` for each connection at the address or the socket. */
  watchArrivals(onArrival: () => void): void {
    this.#routing.onArrival = onArrival;
  }

  /**
   * Connects to the server of this process without a socket. If the process does not serve, the stream closes at once.
   *
   * @throws as {@link checkAddress}, until one check of this reign has passed.
   */
  async connectInMemory(clock: Clock, signal?: AbortSignal, options?: PairOptions): Promise<ByteStream> {
    const { server } = this.#routing;
    if (server?.isAddressChecked === false) {
      await this.checkAddress(signal);
      server.isAddressChecked = true;
    }
    const [near, far] = streamPair(clock, options);
    // The reign may have ended during the check.
    route(server === this.#routing.server ? server : undefined, far);
    return near;
  }

  /**
   * Dials the address and waits until a connection arrives here. A successful dial is not enough: another program may have answered.
   *
   * @throws {@link TransportError} when the dial fails; {@link CancelledError} when `signal` aborts.
   */
  async checkAddress(signal?: AbortSignal): Promise<void> {
    const arrival = Promise.withResolvers<void>();
    const cancelled = (): Error =>
      new CancelledError(`the check of ${this.address}`, { cause: signal?.reason });
    let stream: ByteStream | undefined;
    this.#routing.checks.add(arrival);
    using _ = defer(() => {
      this.#routing.checks.delete(arrival);
      stream?.destroy();
    });
    stream = await this.transport.dial(this.address, signal);
    await unlessAborted(arrival.promise, signal, cancelled);
  }

  /** Releases the address and the socket. */
  async close(): Promise<void> {
    await this.closeSocket();
    await this.#closeListener();
  }

  /** Releases the socket, also after {@link abandon}. */
  async closeSocket(): Promise<void> {
    const socket = this.#socket;
    this.#socket = undefined;
    await socket?.close();
  }

  /** Releases the address. The socket stays until this process ends, and then proves that it has ended. */
  abandon(): Promise<void> {
    this.#socket?.leaveBehind();
    return this.#closeListener();
  }

  #closeListener(): Promise<void> {
    this.#routing.server = undefined;
    return this.#listener.close();
  }

  #attach(server: AttachedServer): Listener {
    invariant(this.#routing.server === undefined, "one server answers at a time");
    this.#routing.server = server;
    const listener = this.#listener;
    return {
      get address() {
        return listener.address;
      },
      close: () => {
        if (this.#routing.server === server) this.#routing.server = undefined;
        return Promise.resolve();
      },
    };
  }
}

interface AttachedServer {
  readonly accept: (stream: ByteStream) => void;
  isAddressChecked: boolean;
}

interface Routing {
  /** Undefined while this process does not serve. */
  server: AttachedServer | undefined;
  /** Checks of the address that wait for a connection. */
  readonly checks: Set<PromiseWithResolvers<void>>;
  answer: () => Uint8Array | undefined;
  onArrival: () => void;
}

function routeFromOutside({ server, answer, onArrival }: Routing, stream: ByteStream): void {
  onArrival();
  if (server === undefined) answerAndClose(stream, answer());
  else server.accept(stream);
}

/** Ends a connection that no server takes, after sending these bytes. */
export function answerAndClose(stream: ByteStream, bytes: Uint8Array | undefined): void {
  if (bytes === undefined) return stream.destroy();
  stream.start({ data: () => stream.destroy(), closed: () => {}, drained: () => {} });
  stream.write(bytes);
  stream.close();
}

function route(server: AttachedServer | undefined, stream: ByteStream): void {
  if (server === undefined) stream.destroy();
  else server.accept(stream);
}
