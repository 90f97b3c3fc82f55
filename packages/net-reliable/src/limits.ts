/*
 * Limits of a session, each with its reason. Together they bound the memory that one peer can occupy in this process, however it behaves.
 */

/** The maximum number of unanswered requests of one side. It is far above normal use, and only bounds memory. */
export const REQUESTS_IN_FLIGHT_MAX = 16_384;

/** The maximum total size of the bodies of one side's unanswered requests. It bounds the memory for a peer that never answers. */
export const REQUEST_BYTES_MAX: number = 64 * 1024 * 1024;

/** The maximum number of bytes kept for resending to one peer. It bounds the memory for a peer that never acknowledges. */
export const OUTBOX_BYTES_MAX: number = 64 * 1024 * 1024;

/**
 * Above this many unacknowledged bytes, the peer's requests wait: it reads answers more slowly than it sends requests. The value is well
 * above one frame, because the newest chunk of an outbox is kept until its requests are answered.
 */
export const OUTBOX_BUSY_BYTES: number = 8 * 1024 * 1024;

/**
 * Limit for waiting frames: their bodies, plus {@link WAITING_FRAME_BYTES} each. Above it, the oldest frame is handled anyway. A peer that
 * then has twice {@link OUTBOX_BYTES_MAX} unacknowledged is not reading at all, and is disconnected.
 */
export const INBOX_BYTES_MAX: number = 64 * 1024 * 1024;

/** The overhead of a waiting frame, slightly more than measured. Without it, millions of empty frames could wait. */
export const WAITING_FRAME_BYTES = 256;

/** An answer up to this size is never dropped. The limit on unanswered requests bounds their number. */
export const SMALL_ANSWER_BYTES: number = 4 * 1024;

/** Limits that a test, or a host with little memory, may lower. */
export interface SessionLimits {
  /** {@link REQUESTS_IN_FLIGHT_MAX} */
  readonly requestsInFlightMax: number;
  /** {@link REQUEST_BYTES_MAX} */
  readonly requestBytesMax: number;
  /** {@link OUTBOX_BYTES_MAX} */
  readonly outboxBytesMax: number;
  /** {@link OUTBOX_BUSY_BYTES} */
  readonly outboxBusyBytes: number;
  /** {@link INBOX_BYTES_MAX} */
  readonly inboxBytesMax: number;
}

/** The default limits of a session. */
export const DEFAULT_SESSION_LIMITS: SessionLimits = {
  requestsInFlightMax: REQUESTS_IN_FLIGHT_MAX,
  requestBytesMax: REQUEST_BYTES_MAX,
  outboxBytesMax: OUTBOX_BYTES_MAX,
  outboxBusyBytes: OUTBOX_BUSY_BYTES,
  inboxBytesMax: INBOX_BYTES_MAX,
};

/** Sessions of one server. Further members are told to retry. */
export const SESSIONS_MAX = 4096;

/** The maximum number of connections that are greeting at the same time. A further connection closes the oldest one. */
export const GREETING_CONNECTIONS_MAX = 256;

/** Of these, connections from one address, if the transport reports it. One host then cannot use up the limit. */
export const GREETING_PER_ADDRESS_MAX = 128;

/** Evicted members that a server remembers. The layer above refuses older ones in its `admit`. */
export const EVICTED_MAX = 65_536;

/** Received frames after which an acknowledgement is sent alone, if no other frame carried one. */
export const ACK_AFTER_FRAMES = 256;

/** Received bytes after which an acknowledgement is sent alone, if no other frame carried one. */
export const ACK_AFTER_BYTES: number = 64 * 1024;

/** Requests that may wait for room in a session before further ones are refused. */
export const WAITING_REQUESTS_MAX = 16_384;
