/*
 * The byte streams of a member's session. Each exchange has its own connection to the session's server, whichever side sends the request.
 */
import { type ByteStream, CancelledError } from "@holdfast/environment";
import { type Aborter, defer, makeAborter, onAbort } from "@holdfast/environment/stable";
import { CALL_ABORTED, CALL_OVERLOADED } from "../codes.ts";
import { NONCE_BYTES } from "../greeting.ts";
import type { Respond } from "../session-events.ts";
import { StreamError, cut, streamLimitReached } from "../streams/stream-errors.ts";
import type { StreamGreetingKey } from "../streams/stream-greeting.ts";
import { NO_TICKET, type StreamTicket, decodeTicket } from "../streams/stream-ticket.ts";
import type { StreamConnection } from "./stream-connection.ts";
import { StreamExchanges, type StreamSideOptions } from "./stream-exchanges.ts";
import { StreamGreeter } from "./stream-greeter.ts";
import type { ReceivedStream, StreamPorts, StreamRequestOptions, StreamStats } from "./stream-ports.ts";

/** The current server of a session. */
export interface StreamServer {
  readonly address: string;
  readonly term: bigint;
}

/** The greetings that one request tries, if each runs out of time. */
const GREETINGS_MAX = 4;

const EMPTY = new Uint8Array(0);

/** The streams of a member's session. */
export class ClientStreams {
  readonly #rid: bigint;
  readonly #key: StreamGreetingKey;
  readonly #ports: StreamPorts;
  readonly #exchanges: StreamExchanges;
  /** Connections whose greeting is not complete. */
  readonly #greeters: Set<StreamGreeter> = new Set();
  /** Requests that wait for a server. */
  readonly #waiting: Set<PromiseWithResolvers<void>> = new Set();
  #server: StreamServer | undefined;
  #isReady = false;
  /** Exchanges that have no connection yet. */
  #beginningCount = 0;
  /** The error that ended all streams. */
  #end: StreamError | undefined;

  constructor(rid: bigint, key: StreamGreetingKey, options: StreamSideOptions, ports: StreamPorts) {
    this.#rid = rid;
    this.#key = key;
    this.#ports = ports;
    this.#exchanges = new StreamExchanges(options, ports);
  }

  /** Sets the session's server. Requests are sent once it is ready. Streams with a former server end. */
  connected(server: StreamServer, isReady: boolean): void {
    const former = this.#server;
    this.#server = server;
    this.#isReady = isReady && this.#end === undefined;
    if (former !== undefined && former.term !== server.term)
      this.#cutAll(cut(`another server has taken over, in term ${server.term}`));
    if (this.#isReady) for (const waiting of this.#waiting) waiting.resolve();
  }

  /** The session has no connection: streams go on, new requests wait. */
  disconnected(): void {
    this.#isReady = false;
  }

  /** Ends all streams and refuses new ones, because the session is over. Only the first call has an effect. */
  end(error: StreamError): void {
    if (this.#end !== undefined) return;
    this.#end = error;
    this.#isReady = false;
    for (const waiting of this.#waiting) waiting.reject(error);
    this.#cutAll(error);
  }

  /** See `ClientSession.requestStream`. */
  async request(
    command: number,
    body: Uint8Array,
    options: StreamRequestOptions = {},
  ): Promise<ReceivedStream> {
    const { signal } = options;
    const connection = await this.#begin(() => this.#connect(signal));
    return this.#exchanges.ask(connection, { command, body }, options);
  }

  /**
   * Handles the server's invitation: dials a connection for the server's request, and responds once that has succeeded.
   *
   * @throws RangeError when the bytes are not a ticket.
   */
  called(ticket: Uint8Array, respond: Respond): void {
    this.#come(decodeTicket(ticket)).then(
      () => respond(0, EMPTY),
      (error: unknown) => {
        const isFull = error instanceof StreamError && error.code === "ERR_HOLDFAST_STREAM_LIMIT";
        respond(isFull ? CALL_OVERLOADED : CALL_ABORTED, EMPTY);
      },
    );
  }

  /** Counters. */
  stats(): StreamStats {
    return this.#exchanges.stats();
  }

  async #come(ticket: StreamTicket): Promise<void> {
    const connection = await this.#begin(() => this.#greeted(ticket, undefined));
    void this.#exchanges.answer(connection, this.#rid);
  }

  async #begin(connect: () => Promise<StreamConnection>): Promise<StreamConnection> {
    const { limits } = this.#exchanges;
    if (this.#exchanges.stats().activeCount + this.#beginningCount >= limits.streamsMax)
      throw streamLimitReached("too many streams");
    this.#beginningCount += 1;
    using _ = defer(() => (this.#beginningCount -= 1));
    return await connect();
  }

  /** A greeting that has timed out beside a working session has met a busy process. Nothing of the request is sent yet, so it may be repeated. */
  async #connect(signal: AbortSignal | undefined): Promise<StreamConnection> {
    const { clock } = this.#ports;
    await this.#ready(signal);
    for (let count = 1; ; count += 1) {
      const lateAt = clock.now() + this.#exchanges.timing.greetingTimeoutMs;
      try {
        return await this.#greeted(NO_TICKET, signal);
      } catch (error) {
        const isCut = error instanceof StreamError && error.code === "ERR_HOLDFAST_STREAM_CUT";
        if (!isCut || clock.now() < lateAt || !this.#isReady || count === GREETINGS_MAX) throw error;
      }
    }
  }

  /** Resolves when the server is ready for the session's requests. */
  async #ready(signal: AbortSignal | undefined): Promise<void> {
    while (!this.#isReady) {
      if (this.#end !== undefined) throw this.#end;
      if (signal?.aborted === true) throw cancelled(signal);
      const turn = Promise.withResolvers<void>();
      using _watch = defer(onAbort(signal, () => turn.reject(cancelled(signal))));
      this.#waiting.add(turn);
      using _ = defer(() => this.#waiting.delete(turn));
      await turn.promise;
    }
  }

  async #greeted(ticket: StreamTicket, signal: AbortSignal | undefined): Promise<StreamConnection> {
    if (this.#end !== undefined) throw this.#end;
    if (signal?.aborted === true) throw cancelled(signal);
    if (this.#server === undefined) throw cut("there is no server");
    const { address, term } = this.#server;
    const { clock, random } = this.#ports;
    const giveUp = makeAborter();
    const greeter = new StreamGreeter({
      key: this.#key,
      ticket,
      caller: { rid: this.#rid, term, ticket: ticket.number, nonce: random.bytes(NONCE_BYTES) },
      open: (stream) => this.#exchanges.open(stream, this.#rid),
      failed: () => giveUp.abort(),
    });
    using _watch = defer(onAbort(signal, () => greeter.fail(cancelled(signal))));
    using _timer = defer(
      clock.at(clock.now() + this.#exchanges.timing.greetingTimeoutMs, () =>
        greeter.fail(cut(`${address} did not complete the greeting in time`)),
      ),
    );
    this.#greeters.add(greeter);
    this.#dial(address, greeter, giveUp);
    using _ = defer(() => this.#greeters.delete(greeter));
    return await greeter.connection;
  }

  #dial(address: string, greeter: StreamGreeter, giveUp: Aborter): void {
    this.#ports.transport.dial(address, giveUp.signal).then(
      (stream: ByteStream) => greeter.begin(stream),
      (cause: unknown) => greeter.fail(cut(`${address} cannot be reached`, cause)),
    );
  }

  #cutAll(error: StreamError): void {
    for (const greeter of this.#greeters) greeter.fail(error);
    this.#exchanges.close(error);
  }
}

function cancelled(signal: AbortSignal | undefined): CancelledError {
  return new CancelledError("the stream", { cause: signal?.reason });
}
