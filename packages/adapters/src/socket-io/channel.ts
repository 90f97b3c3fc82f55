/*
 * The link of one Socket.IO server to the others.
 *
 * The server has one key for all its namespaces, puts its messages there, and watches the keys of all others. A watch sees every put, and
 * those of one key in their order. The item is ephemeral, so it also signals that the server is alive, and an idle server writes nothing.
 */
import { randomUUID } from "node:crypto";
import { hasCode, isError } from "@holdfast/environment/internal";
import { nextTurn } from "@holdfast/environment/real-time";
import type { Durability, WatchEvent } from "@holdfast/item-store";
import { backgroundClock } from "@holdfast/platform-node/internal";
import { ClosedError } from "@holdfast/volume";
import { type ClusterMessage, MessageType } from "socket.io-adapter";
import { AdapterWatch } from "../adapter-watch.ts";
import { OwnItems } from "../own-items.ts";
import type { Source } from "../source.ts";
import {
  type Answer,
  answerOf,
  type Content,
  type Envelope,
  envelopeOf,
  isEnvelope,
  messageOf,
  requestIdOf,
} from "./envelope.ts";
import { Outbox } from "./outbox.ts";
import { type Collector, Requests } from "./requests.ts";

/** A callback that receives the messages of one namespace. */
export type Receiver = (message: ClusterMessage) => void;

/** A message that all other servers answer. */
export interface Question {
  readonly contentOf: (requestId: string) => Content<ClusterMessage>;
  readonly collect: Collector;
  readonly timeoutMs?: number | undefined;
}

/** How long clients wait for a database that does not open. They give up after 20 s. */
const START_MS_MAX = 10_000;

/** The default timeout for answers, as in Socket.IO's own adapters. It also limits the wait while closing. */
const ANSWER_MS = 5000;

/** The pause before a server tries again to write its item. */
const RETRY_MS = 1000;

/** The channel of one server. It closes when the server's last namespace is removed. */
export class Channel {
  readonly #key: string = randomUUID();
  readonly #items: OwnItems<unknown>;
  readonly #watch: AdapterWatch<unknown>;
  readonly #outbox: Outbox;
  readonly #receivers: Map<string, Receiver> = new Map();
  readonly #requests: Requests = new Requests();
  readonly #started: PromiseWithResolvers<void> = Promise.withResolvers();
  /** The keys of the other servers. Undefined until the dataset was read. */
  #peers: Set<string> | undefined;
  #closing: Promise<void> | undefined;
  #takesCalls = true;
  #hasLeft = false;
  #hasFailed = false;

  constructor(source: Source, dataset: string, durability: Durability | undefined) {
    this.#items = new OwnItems({
      source,
      dataset,
      open: (db) => db.dataset(dataset, { encoding: "structured", durability }),
    });
    const watching = { prefix: "", onBegun: () => this.#join() };
    this.#watch = new AdapterWatch(this.#items, watching, (event) => this.#receive(event));
    this.#outbox = new Outbox({
      // Nothing is sent before the watch has begun, or this server would miss its own requests and their answers.
      ready: this.#watch.ready,
      write: (envelope) => this.#put(envelope),
      confirm: () => this.#confirm(),
    });
    const cancel = backgroundClock.at(backgroundClock.now() + START_MS_MAX, () => this.#started.resolve());
    void this.#watch.ready.then(cancel).then(() => this.#started.resolve());
  }

  /** Resolves when this server has announced itself and receives messages, or when the start has failed or timed out. */
  get started(): Promise<void> {
    return this.#started.promise;
  }

  get isClosing(): boolean {
    return this.#closing !== undefined;
  }

  add(namespace: string, receiver: Receiver): void {
    this.#receivers.set(namespace, receiver);
  }

  /**
   * Stops receiving for a namespace. It can still send: Socket.IO closes an empty dynamic one before it calls the
   * listeners of "disconnect".
   */
  async remove(namespace: string, receiver: Receiver): Promise<void> {
    if (this.#receivers.get(namespace) === receiver) this.#receivers.delete(namespace);
    if (this.#receivers.size === 0) await (this.#closing ??= this.#close());
  }

  /** Sends to all other servers, or an answer to the one with the key `to`. A failure is a warning. */
  tell(namespace: string, content: Content<ClusterMessage | Answer>, to?: string): void {
    this.#send(namespace, content, to).catch((error: unknown) => this.#warn(error));
  }

  /** Resolves when each other server has answered or is gone. */
  ask(namespace: string, { contentOf, collect, timeoutMs }: Question): Promise<void> {
    const { id, done } = this.#requests.begin(collect);
    if (timeoutMs === undefined) void this.started.then(() => this.#requests.limit(id, ANSWER_MS));
    else this.#requests.limit(id, timeoutMs);
    this.#send(namespace, contentOf(id)).catch((error: unknown) => {
      this.#warn(error);
      // A server that is alone serves its clients also while it cannot write.
      if (this.#peers?.size === 0) this.#requests.expect(id, []);
      else this.#requests.fail(id, error);
    });
    return done;
  }

  /** Counts the other servers. Reads the dataset, because the watch may not yet have reported a server that has just started. */
  async othersCount(): Promise<number> {
    await this.#watch.ready;
    return (await this.#readPeers()).size;
  }

  async #send(namespace: string, content: Content<ClusterMessage | Answer>, to?: string): Promise<void> {
    if (!this.#takesCalls) throw new ClosedError();
    await this.#outbox.send(this.#envelopeOf(namespace, content, to));
  }

  #envelopeOf(nsp: string, content: Content<ClusterMessage | Answer>, to?: string): Envelope {
    const message = { ...content, uid: this.#key, nsp };
    return envelopeOf(message, to);
  }

  /**
   * Waits until all servers have read the earlier messages. Sends a request for a nonexistent namespace, which each
   * server answers as soon as it reads it.
   */
  #confirm(): Promise<void> {
    const { id, done } = this.#requests.begin(() => true);
    this.#requests.limit(id, ANSWER_MS);
    const content: Content<ClusterMessage> = {
      type: MessageType.SERVER_SIDE_EMIT,
      data: { requestId: id, packet: [] },
    };
    this.#put(this.#envelopeOf("", content)).catch((error: unknown) => this.#requests.fail(id, error));
    return done;
  }

  async #put(envelope: Envelope): Promise<void> {
    if (this.#hasLeft) throw new ClosedError();
    await this.#items.use((items) => items.put(this.#key, envelope, { ephemeral: true }));
    this.#hasFailed = false;
  }

  /** Only the first failure of a series is reported. A closed handle is reported only if it makes other servers miss messages. */
  #warn(error: unknown): void {
    const isNeeded = this.#takesCalls && (this.#peers?.size ?? 0) > 0;
    if (this.#hasFailed || (hasCode(error, "ERR_HOLDFAST_CLOSED") && !isNeeded)) return;
    this.#hasFailed = true;
    process.emitWarning(isError(error) ? error : String(error));
  }

  async #join(): Promise<void> {
    await this.#announce();
    this.#peers = await this.#readPeers();
  }

  async #announce(): Promise<void> {
    try {
      await this.#put(this.#envelopeOf("/", { type: MessageType.INITIAL_HEARTBEAT }));
    } catch (error) {
      this.#warn(error);
      if (!hasCode(error, "ERR_HOLDFAST_CLOSED", "ERR_HOLDFAST_READ_ONLY"))
        backgroundClock.at(backgroundClock.now() + RETRY_MS, () => void this.#announce());
    }
  }

  #readPeers(): Promise<Set<string>> {
    return this.#items.use(async (items) => {
      const peers = new Set<string>();
      for await (const { key, value } of items.scan())
        if (key !== this.#key && isEnvelope(value)) peers.add(key);
      return peers;
    });
  }

  #receive({ key, value: envelope }: WatchEvent<string, unknown>): void {
    const peers = this.#peers;
    if (peers === undefined) return;
    if (!isEnvelope(envelope)) {
      peers.delete(key);
      this.#requests.forget(key);
      // This server's own item was deleted because the process was evicted. It has rejoined, so it announces itself
      // again.
      if (key === this.#key) void this.#announce();
      return;
    }
    const { to } = envelope;
    if (key === this.#key) {
      const id = to === undefined && !this.#requests.isEmpty ? requestIdOf(messageOf(envelope)) : undefined;
      if (id !== undefined) this.#requests.expect(id, [...peers]);
      return;
    }
    peers.add(key);
    if (to === undefined) this.#deliver(messageOf(envelope));
    else if (to === this.#key) this.#requests.answer(answerOf(envelope));
  }

  #deliver(message: ClusterMessage): void {
    const [receiver, requestId] = [this.#receivers.get(message.nsp), requestIdOf(message)];
    if (receiver !== undefined) return receiver(message);
    if (requestId === undefined) return;
    // This answer bypasses the outbox, or two servers with bursts would wait for each other's confirmation.
    const absence = this.#envelopeOf(
      message.nsp,
      { type: MessageType.ADAPTER_CLOSE, data: { requestId } },
      message.uid,
    );
    this.#put(absence).catch((error: unknown) => this.#warn(error));
  }

  async #close(): Promise<void> {
    await this.#watch.ready;
    await this.#finishRequests();
    await this.#outbox.emptied;
    this.#hasLeft = true;
    this.#requests.failAll(new ClosedError());
    // A failure is harmless, because the ephemeral item is also deleted when its handle closes.
    await Promise.allSettled([this.#items.use((items) => items.delete(this.#key))]);
    await this.#watch.close();
    await this.#items.close();
  }

  /**
   * Waits for pending requests. Closing disconnects the clients, and a "disconnect" listener may still query the other
   * servers and send them the result.
   */
  async #finishRequests(): Promise<void> {
    const cancel = backgroundClock.at(backgroundClock.now() + ANSWER_MS, () => {
      this.#takesCalls = false;
      this.#requests.failAll(new ClosedError());
    });
    do {
      await this.#requests.settled();
      await nextTurn();
    } while (this.#takesCalls && !this.#requests.isEmpty);
    cancel();
    this.#takesCalls = false;
  }
}
