import type { SessionPorts } from "./session-ports.ts";

/** The ports that byte streams need. */
export type StreamPorts = SessionPorts;

/** A request or an answer of an exchange: a body, followed by a stream of bytes. */
export interface StreamMessage {
  /** Any bytes, at most 1 MiB; the meaning is the application's. */
  readonly body: Uint8Array;
  /**
   * The bytes after the body, of any length and in any pieces. Default: none. The memory of a piece may be reused once the next piece is
   * requested.
   */
  readonly stream?: AsyncIterable<Uint8Array>;
  /**
   * False omits the checksum over the stream, for data that has its own. Lengths and positions are still checked. Default: true, unless the
   * connection detects changed bytes itself, as TLS does.
   */
  readonly isSummed?: boolean;
}

/** A received request or answer. */
export interface ReceivedStream {
  readonly body: Uint8Array;
  /**
   * The bytes after the body. A piece is valid until the next is requested. Leaving the loop early tells the other side to stop. A caller
   * that wants none of the bytes must call `return()`; otherwise both sides wait.
   *
   * @throws StreamError during reading, if the stream is incomplete or damaged.
   */
  readonly stream: AsyncIterableIterator<Uint8Array>;
}

/** A request with its stream, at the side that answers. */
export interface StreamRequest extends ReceivedStream {
  /** The member's id, whichever side sent the request. */
  readonly rid: bigint;
  readonly command: number;
  /** Aborts when the exchange ends early. The answer is then no longer needed. */
  readonly signal: AbortSignal;
}

/**
 * Answers a request. If it throws, the other side gets only the error's code. The unread rest of the request's stream is dropped after the
 * answer.
 */
export type StreamHandler = (request: StreamRequest) => Promise<StreamMessage>;

/** Options of a request with a stream. */
export interface StreamRequestOptions {
  /** Bytes that go with the request; see {@link StreamMessage.stream}. */
  readonly source?: AsyncIterable<Uint8Array>;
  /** As {@link StreamMessage.isSummed}. */
  readonly isSummed?: boolean;
  /** Ends the exchange, whatever state it is in. */
  readonly signal?: AbortSignal;
}

/** Counters of one side since its start. */
export interface StreamStats {
  /** Exchanges in progress. */
  readonly activeCount: number;
  /** Exchanges that ended with both streams whole, or stopped by their reader. */
  readonly completedCount: number;
  /** Exchanges that ended with an incomplete stream or an error. */
  readonly brokenCount: number;
}
