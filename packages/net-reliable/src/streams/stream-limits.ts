/*
 * Limits of byte streams, each with its reason.
 */

/** Payload of a data frame. At this size the header and the system calls are negligible. No side buffers a whole frame. */
export const STREAM_DATA_BYTES_MAX: number = 1024 * 1024;

/**
 * The receive window when the sender may be on another host. It covers one round trip of 6 ms at 10 Gbit/s. The system allocates only the
 * pages that are used.
 */
export const STREAM_WINDOW_BYTES: number = 8 * 1024 * 1024;

/**
 * The receive window within one host. A round trip takes a few microseconds there, but either side may be descheduled for hundreds. The
 * window holds four frames of four 64 KiB segments, and one more segment for the rest of a piece. With more bytes in flight, the system's
 * congestion control (BBR) slows the connection down.
 */
export const STREAM_LOCAL_WINDOW_BYTES: number = 17 * 64 * 1024;

/** Streams of one side at a time, each with a connection and two windows at most. */
export const STREAMS_MAX = 128;

/** Concurrent streams with one peer, so that one peer cannot use up the limit. */
export const STREAMS_PER_PEER_MAX = 16;

/** Optional limits of streams. */
export interface StreamLimits {
  /**
   * Default: {@link STREAM_LOCAL_WINDOW_BYTES} for unencrypted connections, which never leave the host, otherwise
   * {@link STREAM_WINDOW_BYTES}.
   */
  readonly windowBytes: number | undefined;
  readonly streamsMax: number;
  readonly streamsPerPeerMax: number;
}

/** The default limits. */
export const DEFAULT_STREAM_LIMITS: StreamLimits = {
  windowBytes: undefined,
  streamsMax: STREAMS_MAX,
  streamsPerPeerMax: STREAMS_PER_PEER_MAX,
};
