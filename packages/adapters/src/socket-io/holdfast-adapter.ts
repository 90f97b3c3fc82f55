/*
 * The adapter of one namespace. Each call is queued for the other servers, and then done at once as the built-in adapter does it. So local
 * clients never wait for the database, and what a local listener sends in response follows the call on every server.
 *
 * The base class only serves the calls of other servers. Its own calls would act locally after they have been published, and wait for a
 * number of answers that is wrong when a server starts or dies.
 */
import { queueMicrotask } from "@holdfast/environment/real-time";
import {
  Adapter,
  type BroadcastOptions,
  ClusterAdapter,
  type ClusterMessage,
  type ClusterResponse,
  MessageType,
  type Room,
} from "socket.io-adapter";
import type { Channel, Receiver } from "./channel.ts";
import type { Content } from "./envelope.ts";
import type { Collector } from "./requests.ts";

/** The parts of a Socket.IO namespace that the adapter uses. */
export interface Namespace {
  readonly name: string;
  readonly server: object;
  use(middleware: (socket: unknown, next: () => void) => void): unknown;
}

/** {@link BroadcastOptions} as JSON. */
type Selection = Extract<ClusterMessage, { type: MessageType.BROADCAST }>["data"]["opts"];

const BUILT_IN: Adapter = Adapter.prototype;

/** Calls act on local clients before they return, and throw what the built-in adapter throws. */
export class HoldfastAdapter extends ClusterAdapter {
  readonly #namespace: Namespace;
  readonly #channel: Channel;
  readonly #receiver: Receiver = (message) => this.#receive(message);
  /** True between `broadcastWithAck` and the call of `serverCount` that Socket.IO makes directly after it. */
  #isBroadcasting = false;

  constructor(namespace: Namespace, channel: Channel) {
    super(namespace);
    this.#namespace = namespace;
    this.#channel = channel;
    channel.add(namespace.name, this.#receiver);
    // Connections wait until the channel has started. An earlier client would miss the events of other servers, and be
    // invisible to them.
    namespace.use((_socket, next) => void channel.started.then(next));
  }

  /** Nothing depends on this call, which socket.io 4.8.1 does not make. */
  override init(): Promise<void> {
    return this.#channel.started;
  }

  override close(): Promise<void> {
    return this.#channel.remove(this.#namespace.name, this.#receiver);
  }

  override async serverCount(): Promise<number> {
    const isBroadcasting = this.#isBroadcasting;
    this.#isBroadcasting = false;
    return isBroadcasting ? 1 : 1 + (await this.#channel.othersCount());
  }

  override broadcast(packet: unknown, options: BroadcastOptions): Promise<void> {
    this.#tell(options, { type: MessageType.BROADCAST, data: { packet, opts: selectionOf(options) } });
    BUILT_IN.broadcast.call(this, packet, options);
    return Promise.resolve();
  }

  override addSockets(options: BroadcastOptions, rooms: Room[]): Promise<void> {
    this.#tell(options, { type: MessageType.SOCKETS_JOIN, data: { rooms, opts: selectionOf(options) } });
    BUILT_IN.addSockets.call(this, options, rooms);
    return Promise.resolve();
  }

  override delSockets(options: BroadcastOptions, rooms: Room[]): Promise<void> {
    this.#tell(options, { type: MessageType.SOCKETS_LEAVE, data: { rooms, opts: selectionOf(options) } });
    BUILT_IN.delSockets.call(this, options, rooms);
    return Promise.resolve();
  }

  override disconnectSockets(options: BroadcastOptions, close: boolean): Promise<void> {
    this.#tell(options, {
      type: MessageType.DISCONNECT_SOCKETS,
      data: { close, opts: selectionOf(options) },
    });
    BUILT_IN.disconnectSockets.call(this, options, close);
    return Promise.resolve();
  }

  /**
   * Socket.IO waits for as many counts of clients as `serverCount` gives. That number would be wrong for a local broadcast, and when a
   * server starts or dies meanwhile. So the adapter reports a single server, and passes the sum of all counts.
   */
  override broadcastWithAck(
    packet: unknown,
    options: BroadcastOptions,
    onClientsCount: (count: number) => void,
    onAck: (value: unknown) => void,
  ): void {
    let clientsCount = 0;
    const add = (count: number): void => void (clientsCount += count);
    const asked = options.flags?.local
      ? Promise.resolve()
      : this.#channel.ask(this.#namespace.name, {
          contentOf: (requestId) => ({
            type: MessageType.BROADCAST,
            data: { packet, requestId, opts: selectionOf(options) },
          }),
          collect: collectorOfAcks(add, onAck),
          timeoutMs: options.flags?.timeout,
        });
    // After a failure the sum is not known, and the caller gets the error of Socket.IO's own timer.
    const outcome = Promise.allSettled([asked]);
    BUILT_IN.broadcastWithAck.call(this, packet, options, add, onAck);
    void outcome.then(([{ status }]) => status === "fulfilled" && onClientsCount(clientsCount));
    this.#isBroadcasting = true;
    queueMicrotask(() => (this.#isBroadcasting = false));
  }

  override async fetchSockets(options: BroadcastOptions): Promise<unknown[]> {
    const local = BUILT_IN.fetchSockets.call(this, options);
    if (options.flags?.local) return await local;
    const remote: unknown[][] = [];
    await this.#channel.ask(this.#namespace.name, {
      contentOf: (requestId) => ({
        type: MessageType.FETCH_SOCKETS,
        data: { requestId, opts: selectionOf(options) },
      }),
      collect({ data }) {
        if ("sockets" in data) remote.push(data.sockets);
        return true;
      },
      timeoutMs: options.flags?.timeout || undefined,
    });
    return [await local, ...remote].flat();
  }

  override async serverSideEmit(packet: unknown[]): Promise<void> {
    const [type, onAnswers] = [MessageType.SERVER_SIDE_EMIT, packet.at(-1)] as const;
    if (typeof onAnswers !== "function") return this.publish({ type, data: { packet } });
    const answers: unknown[] = [];
    const asked = this.#channel.ask(this.#namespace.name, {
      contentOf: (requestId) => ({ type, data: { requestId, packet: packet.slice(0, -1) } }),
      collect(response) {
        if (response.type === MessageType.SERVER_SIDE_EMIT_RESPONSE) answers.push(response.data.packet);
        return true;
      },
    });
    await asked.then(
      () => onAnswers(null, answers),
      (error: unknown) => onAnswers(error, answers),
    );
  }

  /** Returns an empty offset, because no events are kept for connection state recovery. */
  protected doPublish(message: ClusterMessage): Promise<string> {
    this.#channel.tell(message.nsp, message);
    return Promise.resolve("");
  }

  protected doPublishResponse(requester: string, response: ClusterResponse): Promise<void> {
    this.#channel.tell(response.nsp, response, requester);
    return Promise.resolve();
  }

  #tell({ flags }: BroadcastOptions, content: Content<ClusterMessage>): void {
    if (!flags?.local) this.publish(content);
  }

  #receive(message: ClusterMessage): void {
    if (message.type !== MessageType.BROADCAST || message.data.requestId !== undefined)
      return this.onMessage(message);
    // The base class may append an offset for the recovery of a connection, but no events are kept for that.
    const { rooms, except, flags } = message.data.opts;
    BUILT_IN.broadcast.call(this, message.data.packet, {
      rooms: new Set(rooms),
      except: new Set(except),
      flags,
    });
  }
}

/** Each server first reports how many clients it has sent the event to, and then forwards each client's acknowledgement. */
function collectorOfAcks(
  onClientsCount: (count: number) => void,
  onAck: (value: unknown) => void,
): Collector {
  const missingCounts: Map<string, number> = new Map();
  return (response) => {
    let missingCount = missingCounts.get(response.uid) ?? 0;
    if (response.type === MessageType.BROADCAST_CLIENT_COUNT) {
      missingCount += response.data.clientCount;
      onClientsCount(response.data.clientCount);
    } else if (response.type === MessageType.BROADCAST_ACK) {
      missingCount -= 1;
      onAck(response.data.packet);
    }
    missingCounts.set(response.uid, missingCount);
    return missingCount === 0;
  };
}

function selectionOf({ rooms, except = new Set(), flags = {} }: BroadcastOptions): Selection {
  return { rooms: [...rooms], except: [...except], flags };
}
