/*
 * An adapter for Socket.IO: broadcasts, rooms and acknowledgements among processes.
 *
 * Each adapter has one key, puts its messages there, and watches the keys of all others. A watch sees every put, and those of one key in
 * their order. The item is ephemeral, so its deletion tells the others that its process is gone, and they stop waiting for its answers.
 */
import { Buffer } from "node:buffer";
import { randomUUID } from "node:crypto";
import { types } from "node:util";
import { copyBytes, hasCode, isError } from "@holdfast/environment/internal";
import type { WatchEvent } from "@holdfast/item-store";
import {
  type Adapter,
  ClusterAdapterWithHeartbeat,
  type ClusterMessage,
  type ClusterResponse,
  MessageType,
} from "socket.io-adapter";
import { AdapterWatch } from "./adapter-watch.ts";
import { OwnItems } from "./own-items.ts";
import { argumentsOf, type OtherOptions, type Source, SOURCE_OPTIONS, type SourceOptions } from "./source.ts";

/** Options of {@link createAdapter}. Servers with different datasets do not receive each other's messages. */
export type HoldfastAdapterOptions = SourceOptions;

/** The argument of `io.adapter`. */
export type AdapterFactory = (namespace: unknown) => Adapter;

/** A message as JSON, as a client would get it. Each binary value stands apart, and the JSON has `{ [mark]: index }` in its place. */
interface Envelope {
  /** The adapter that a response is for. */
  readonly to: string | undefined;
  readonly namespace: string;
  readonly json: string;
  readonly mark: string;
  readonly binaries: readonly Uint8Array[];
}

/**
 * Connects the Socket.IO servers of all processes.
 *
 * @example
 * const io = new Server(httpServer, { adapter: createAdapter("./data") });
 */
export function createAdapter(options: HoldfastAdapterOptions): AdapterFactory;
export function createAdapter(source: Source, options?: OtherOptions<HoldfastAdapterOptions>): AdapterFactory;
export function createAdapter(
  first: Source | HoldfastAdapterOptions,
  second?: OtherOptions<HoldfastAdapterOptions>,
): AdapterFactory {
  const { source, dataset = "socket.io" } = argumentsOf([first, second], SOURCE_OPTIONS);
  let channel: Channel | undefined;
  // Socket.IO calls it with `new`, which an arrow function refuses.
  return function makeAdapter(namespace) {
    if (channel === undefined || channel.isClosed) channel = new Channel(source, dataset);
    return new HoldfastAdapter(namespace, channel);
  };
}

/** @alias */
export default createAdapter;

/** The dataset and the watch that the namespaces of one server share. It ends with the last of them. */
class Channel {
  isClosed = false;
  readonly #items: OwnItems<Envelope>;
  readonly #watch: AdapterWatch<Envelope>;
  readonly #adapters: Map<string, HoldfastAdapter> = new Map();
  #hasFailed = false;

  constructor(source: Source, dataset: string) {
    this.#items = new OwnItems({
      source,
      dataset,
      open: (db) => db.dataset<Envelope>(dataset, { encoding: "structured" }),
    });
    this.#watch = new AdapterWatch(this.#items, { prefix: "" }, (event) => {
      for (const adapter of this.#adapters.values()) adapter.receive(event);
    });
  }

  add(uid: string, adapter: HoldfastAdapter): void {
    this.#adapters.set(uid, adapter);
  }

  /** The base class hides a failure, so the first of a series is a warning. */
  async send(uid: string, message: ClusterMessage | ClusterResponse, to?: string): Promise<void> {
    try {
      const envelope = envelopeOf(message, to);
      // The answers must not pass before the watch has begun.
      await this.#watch.ready;
      if (this.#adapters.has(uid))
        await this.#items.use((items) => items.put(uid, envelope, { ephemeral: true }));
      this.#hasFailed = false;
    } catch (error) {
      if (!this.#hasFailed && isError(error) && !hasCode(error, "ERR_HOLDFAST_CLOSED"))
        process.emitWarning(error);
      this.#hasFailed = true;
      throw error;
    }
  }

  async remove(uid: string): Promise<void> {
    await this.#watch.ready;
    if (!this.#adapters.delete(uid)) return;
    const isLast = (this.isClosed = this.#adapters.size === 0);
    // The item also ends with its handle.
    await Promise.allSettled([this.#items.use((items) => items.delete(uid))]);
    if (!isLast) return;
    await this.#watch.close();
    await this.#items.close();
  }
}

class HoldfastAdapter extends ClusterAdapterWithHeartbeat {
  readonly #channel: Channel;
  /** The other adapters of this namespace. */
  readonly #peers: Set<string> = new Set();

  constructor(namespace: unknown, channel: Channel) {
    super(namespace, {});
    this.#channel = channel;
    channel.add(this.uid, this);
  }

  receive({ key: uid, value: envelope }: WatchEvent<string, Envelope>): void {
    const namespace: string = this.nsp.name;
    if (envelope === undefined) {
      if (this.#peers.delete(uid)) this.onMessage({ type: MessageType.ADAPTER_CLOSE, uid, nsp: namespace });
      return;
    }
    if (uid === this.uid || envelope.namespace !== namespace || (envelope.to ?? this.uid) !== this.uid)
      return;
    this.#peers.add(uid);
    // The base class passes a response on to `onResponse`.
    this.onMessage(messageOf(envelope));
  }

  override close(): Promise<void> {
    super.close();
    return this.#channel.remove(this.uid);
  }

  /** There is no offset, because no session is kept for the recovery of a connection. */
  protected async doPublish(message: ClusterMessage): Promise<string> {
    await this.#channel.send(this.uid, message);
    return "";
  }

  protected doPublishResponse(requester: string, response: ClusterResponse): Promise<void> {
    return this.#channel.send(this.uid, response, requester);
  }
}

function envelopeOf(message: ClusterMessage | ClusterResponse, to: string | undefined): Envelope {
  const [mark, binaries]: [string, Uint8Array[]] = [randomUUID(), []];
  const json = JSON.stringify(message, function setApart(this: object, name: string, value: unknown) {
    // `value` has passed `toJSON`, which a Buffer has.
    const given: unknown = Reflect.get(this, name);
    const view = types.isArrayBuffer(given) ? new Uint8Array(given) : given;
    if (!ArrayBuffer.isView(view)) return value;
    return {
      [mark]: binaries.push(copyBytes(new Uint8Array(view.buffer, view.byteOffset, view.byteLength))) - 1,
    };
  });
  return { to, namespace: message.nsp, json, mark, binaries };
}

function messageOf({ json, mark, binaries }: Envelope): ClusterMessage {
  const putBack = (_name: string, value: unknown): unknown => {
    const bytes = binaries[Number(Reflect.get(Object(value), mark))];
    return bytes === undefined ? value : Buffer.from(bytes);
  };
  // Only adapters write to their dataset.
  return JSON.parse(json, binaries.length === 0 ? undefined : putBack) as ClusterMessage;
}
