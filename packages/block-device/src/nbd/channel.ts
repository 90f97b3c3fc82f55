/*
 * A channel keeps one connection of a device open. It dials again after each loss, with a back-off, until it is closed.
 *
 * A change that was not answered may still be carried out, so it is sent again only if its caller has said that it may be
 * (decision 15). Where a connection does not answer in time it is retired: what may be repeated goes elsewhere, the rest
 * waits for its answer. Where it ends, the rest fails.
 */
import { isError, type Logger } from "@holdfast/environment";
import { doublingPause } from "@holdfast/environment/stable";
import { clearTimeout, setTimeout, type Timer } from "@holdfast/environment/real-time";
import type { NbdConnection, ConnectionEnd } from "./connection.ts";
import { NbdProtocolError } from "./nbd-error.ts";
import type { Piece } from "./piece.ts";
import { ESHUTDOWN } from "./protocol.ts";

/** What a channel needs of its device. */
export interface ChannelPorts {
  readonly url: string;
  readonly log: Logger;
  /** Connects; gives up by the signal. */
  dial(signal: AbortSignal): Promise<NbdConnection>;
  /** A connection was lost. */
  lost(): void;
  /** A new connection is about to take requests. */
  connected(): void;
  /** There is room for pieces again. */
  ready(): void;
  /** With ESHUTDOWN only if the server is cut off from its storage. */
  answered(piece: Piece, errno: number, said: string): void;
  /** These are to be sent again. */
  again(pieces: readonly Piece[]): void;
  /** The fate of these is unknown. */
  failed(pieces: readonly Piece[], cause: Error): void;
  /** The deadline of these is over; with why there was no connection last. */
  late(pieces: readonly Piece[], lastFailure: Error | undefined): void;
}

/** First wait before dialling again, in milliseconds; it doubles with each failure. */
const BACK_OFF_FIRST_MS = 50;
/**
 * Longest wait before dialling again, in milliseconds: those who share a volume must be back together, since whoever is first
 * waits a second for the others before it gives them up.
 */
const BACK_OFF_LAST_MS = 500;

/**
 * A server that shuts down takes no new connections. One that takes so many in a row, for about 2 s, and answers each with ESHUTDOWN only
 * passes on its storage's error: Ceph gives that to a client on its blocklist.
 */
export const REFUSING_CONNECTIONS_MAX = 8;

/** Keeps one connection open. */
export class Channel {
  readonly #ports: ChannelPorts;
  readonly #ending: AbortController = new AbortController();
  readonly #retired: Set<NbdConnection> = new Set();
  /** Retired connections that have not failed. */
  readonly #replaced: WeakSet<NbdConnection> = new WeakSet();
  #active: NbdConnection | undefined;
  #isDialling = false;
  #failuresCount = 0;
  /** Connections in a row that were answered with ESHUTDOWN. */
  #refusingCount = 0;
  #timer: Timer | undefined;
  #lastFailure: Error | undefined;
  #left: (() => void) | undefined;

  constructor(ports: ChannelPorts) {
    this.#ports = ports;
  }

  /** The connection that takes requests, if there is one. */
  get active(): NbdConnection | undefined {
    return this.#active;
  }

  /** Why there is, or was last, no connection. */
  get lastFailure(): Error | undefined {
    return this.#lastFailure;
  }

  /** Takes a connection over. */
  adopt(connection: NbdConnection): void {
    this.#active = connection;
    connection.attend({
      answered: (piece, errno, said) => this.#answered(connection, piece, errno, said),
      ended: (end) => this.#ended(connection, end),
    });
  }

  /** Dials until there is a connection. */
  start(): void {
    if (this.#active !== undefined || this.#isDialling || this.#timer !== undefined) return;
    if (this.#ending.signal.aborted) return;
    if (this.#failuresCount === 0) return void this.#redial();
    const pauseMs = doublingPause(this.#failuresCount, BACK_OFF_FIRST_MS, BACK_OFF_LAST_MS);
    // Half of it at random: many clients of one server must not come back all at once.
    const waitMs = pauseMs * (0.5 + Math.random() / 2);
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      void this.#redial();
    }, waitMs);
    this.#timer.unref();
  }

  /** Dials a new connection. The present one answers what is in flight, so no write is sent twice. */
  replace(): void {
    const connection = this.#active;
    if (connection === undefined) return;
    this.#active = undefined;
    this.#retired.add(connection);
    this.#replaced.add(connection);
    this.#leaveIfDone(connection);
    this.start();
  }

  /** Retires a connection that has not answered for `limitMs`, and gives up pieces whose deadline is over. */
  sweep(nowMs: number, limitMs: number): void {
    if (this.#active !== undefined && this.#active.oldestSentMs() + limitMs <= nowMs)
      this.#retire(this.#active, new NbdProtocolError(`the server did not answer within ${limitMs} ms`));
    const connections = this.#active === undefined ? [] : [this.#active];
    for (const connection of [...connections, ...this.#retired]) this.#giveUp(connection, nowMs);
  }

  /** Ends everything; what is in flight fails. Resolves when the server has closed, or after a second. */
  async close(): Promise<void> {
    this.#ending.abort(new NbdProtocolError("the device was closed"));
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const closed = new NbdProtocolError("the device was closed before the server answered");
    const active = this.#active;
    for (const connection of [...this.#retired, ...(active === undefined ? [] : [active])]) {
      if (connection.pieces().length > 0) connection.cut(closed);
      else connection.leave(closed);
    }
    if (this.#active === undefined && this.#retired.size === 0) return;
    await new Promise<void>((resolve) => {
      this.#left = resolve;
    });
  }

  async #redial(): Promise<void> {
    this.#isDialling = true;
    const attempts = this.#failuresCount;
    try {
      const connection = await this.#ports.dial(this.#ending.signal);
      if (this.#ending.signal.aborted) return connection.leave(new NbdProtocolError("the device was closed"));
      const facts = { event: "nbd.reconnected", url: this.#ports.url, attempts };
      if (attempts > 0) this.#ports.log.info(facts, "the server is back");
      this.#ports.connected();
      this.adopt(connection);
    } catch (error) {
      this.#failuresCount += 1;
      this.#refusingCount = 0;
      this.#lastFailure = isError(error) ? error : new Error(String(error));
    } finally {
      this.#isDialling = false;
    }
    if (this.#active === undefined) this.start();
    else this.#ports.ready();
  }

  #answered(connection: NbdConnection, piece: Piece, errno: number, said: string): void {
    if (errno === ESHUTDOWN) {
      if (connection === this.#active) this.#refusingCount += 1;
      this.#retire(connection, new NbdProtocolError("the server is shutting down"));
      if (this.#refusingCount < REFUSING_CONNECTIONS_MAX) this.#ports.again([piece]);
      else this.#ports.answered(piece, errno, said);
    } else {
      this.#failuresCount = 0;
      this.#refusingCount = 0;
      this.#ports.answered(piece, errno, said);
    }
    if (this.#retired.has(connection)) this.#leaveIfDone(connection);
  }

  #retire(connection: NbdConnection, cause: Error): void {
    if (connection !== this.#active) return;
    this.#lose(cause);
    this.#retired.add(connection);
    const again = connection.forget((piece) => !isRepeatable(piece));
    this.#leaveIfDone(connection);
    this.#repeat(again);
    this.start();
  }

  /** There is no active connection any more: a failure until an answer comes, since a server may take connections only to end them. */
  #lose(cause: Error): void {
    this.#active = undefined;
    this.#lastFailure = cause;
    this.#failuresCount += 1;
    this.#ports.lost();
    const facts = { event: "nbd.connection-lost", url: this.#ports.url, err: cause };
    if (!this.#ending.signal.aborted) this.#ports.log.warn(facts, "a connection to the server was lost");
  }

  /** Nobody waits for what may be repeated: it may only be here still because the socket holds its bytes. */
  #leaveIfDone(connection: NbdConnection): void {
    const pieces = connection.pieces();
    const retired = new NbdProtocolError("the connection was retired");
    if (pieces.length === 0) connection.leave(retired);
    else if (!this.#replaced.has(connection) && pieces.every((piece) => isRepeatable(piece)))
      connection.cut(retired);
  }

  #giveUp(connection: NbdConnection, nowMs: number): void {
    const isLate = ({ deadlineMs }: Piece): boolean => deadlineMs <= nowMs;
    if (!connection.pieces().some(isLate)) return;
    this.#ports.late(
      connection.forget((piece) => !isLate(piece)),
      this.#lastFailure,
    );
    // Bytes that are half way out are the caller's again only without the connection.
    if (connection.pieces().some(isLate))
      connection.cut(this.#lastFailure ?? new NbdProtocolError("the server did not answer in time"));
    else if (this.#retired.has(connection)) this.#leaveIfDone(connection);
  }

  #ended(connection: NbdConnection, { cause, unanswered }: ConnectionEnd): void {
    this.#retired.delete(connection);
    if (connection === this.#active) this.#lose(cause);
    if (this.#active === undefined && this.#retired.size === 0) this.#left?.();
    if (this.#ending.signal.aborted) return this.#ports.failed(unanswered, cause);
    this.#ports.failed(
      unanswered.filter((piece) => !isRepeatable(piece)),
      cause,
    );
    this.#repeat(unanswered.filter((piece) => isRepeatable(piece)));
    this.start();
  }

  #repeat(pieces: readonly Piece[]): void {
    for (const piece of pieces) piece.repeated?.();
    this.#ports.again(pieces);
  }
}

/** A change may be carried out behind its repetition, so its caller must be ready for that. */
function isRepeatable({ isChange, repeated }: Piece): boolean {
  return !isChange || repeated !== undefined;
}
