/** Answers a request: `error` 0 is success; called once, at any time; `body` is copied before it returns. */
export interface Respond {
  (error: number, body: Uint8Array): void;
}

/** The session's callbacks. */
export interface SessionEvents {
  /**
   * The peer sent a request; `body` is valid only during the call. If the handler throws a codec's `RangeError` or a protocol error before
   * it has responded, the answer is `CALL_MALFORMED`. `id` identifies the request for the lifetime of the peer, also when it is sent again
   * to another server. A handler that stores results under `id` can avoid a second effect (N29).
   */
  request(command: number, body: Uint8Array, respond: Respond, id: number): void;
  /** Called if `request` throws any other error, or returns a promise that rejects. The answer is then `CALL_FAILED`. Without it the error passes on. */
  failed?(error: unknown, command: number): void;
  /** The session has output to drain, and had none before. */
  output(): void;
}
