import type { ByteStream, ByteStreamHandlers, Cancel } from "@holdfast/environment";
import type { Beacon } from "../beacon.ts";
import type { CutReason } from "../errors.ts";
import type { IdentityOptions } from "../greeting.ts";
import type { SessionLimits } from "../limits.ts";
import type { Done } from "../pending-requests.ts";
import type { EndReason, PeerGreeting, PeerPatience, ServerMachineCounts } from "../server-machine.ts";
import type { StreamLimits } from "../streams/stream-limits.ts";
import type { SessionPace, SessionTiming } from "../timing.ts";
import type { HandlerErrorOptions, RequestHandler } from "./request-handler.ts";
import type { ReceivedStream, StreamHandler, StreamRequestOptions, StreamStats } from "./stream-ports.ts";
import type { SleepPolicy } from "./sleep-policy.ts";

/** Options of a server's sessions. */
export interface ServerSessionsOptions extends HandlerErrorOptions {
  /** The values that both sides must share. Only the key is required. */
  readonly identity: IdentityOptions;
  /** Where to listen; port 0 picks a free one. */
  readonly listenAddress: string;
  /**
   * Term of this server: at least 1, and greater than that of every earlier server. Default: the milliseconds since 1970. That suits one
   * program that is restarted, but not several that may act as the server at the same time.
   */
  readonly term?: bigint;
  /** `DEFAULT_SESSION_TIMING` unless given. */
  readonly timing?: SessionTiming;
  /**
   * Returns the pace of a member whose timing may differ. The server then uses the shorter heartbeat and the longer timeout for that
   * member.
   */
  paceOf?(rid: bigint): SessionPace | undefined;
  /**
   * Extra milliseconds between the heartbeats of a member's connection, and for its timeout, while no request or answer passes and the
   * member owes no answer. Called at each heartbeat. The client must be of a release that has this option.
   */
  idleMsOf?(rid: bigint): number;
  /** Lets connections go without heartbeats, if their members offer that. */
  readonly sleep?: SleepPolicy | undefined;
  /** Extra milliseconds beyond `greetingTimeoutMs` for a greeting whose beacon is on a slow device. Called each time. */
  greetingSlackMs?(): number;
  /** If given, it decides whether the server keeps waiting for members that are silent. */
  readonly patience?: PeerPatience;
  /** `DEFAULT_SESSION_LIMITS` where not given. */
  readonly limits?: Partial<SessionLimits>;
  /**
   * Writes a beacon to the server's device. The write must begin after the call; all earlier callers may share one write. Each client must
   * find the beacon (`findBeacon`). This keeps out members of a copy, which also know the key. If it rejects, the client retries.
   */
  leaveBeacon?(): Promise<Beacon>;
  /** Makes the final decision on a greeting: 0 or a refusal code. Without it, every client that knows the key is accepted. */
  admit?(greeting: PeerGreeting): number;
  /**
   * Called when a member is refused because it has already had a server of `term`, which is later than this server's.
   * That happens after the clock was set back.
   */
  onLaterTerm?(term: bigint): void;
  /** Takes requests of members; without it they fail with `CALL_UNKNOWN`. */
  readonly handle?: RequestHandler;
  /** Takes requests of members that come with a byte stream, on connections to the same address; without it they fail. */
  readonly handleStream?: StreamHandler;
  /** `DEFAULT_STREAM_LIMITS` where not given. */
  readonly streamLimits?: Partial<StreamLimits>;
  /**
   * Lets another protocol share the listening address. It is called with the first bytes of each connection, which are
   * not authenticated. If it returns handlers, they get all that follows, and the caller must close the stream. The
   * session's challenge has been sent to the peer by then.
   */
  readonly divert?: (stream: ByteStream, first: Uint8Array) => ByteStreamHandlers | undefined;
  /** The member is connected and was not before. */
  onPeerUp?(rid: bigint): void;
  /** The member is not connected any more; its session is kept unless it was forgotten or evicted. */
  onPeerDown?(rid: bigint): void;
  /** The member has been disconnected for `timing.forgetMs`. Called once per absence. Without this option, the member's session is dropped. */
  onPeerExpired?(rid: bigint): void;
}

/** Counters of a server since its start. */
export interface ServerSessionsStats extends ServerMachineCounts {
  readonly sessionsCount: number;
  readonly greetingCount: number;
  readonly refusedCount: number;
  /** Refused greetings, of sessions and of streams, by name of the refusal; those of the layer above as `OTHER`. */
  readonly refused: Readonly<Record<string, number>>;
  /** Connections that were closed because the peer sent invalid data. */
  readonly cutMalformedCount: number;
  /** The connections that were closed because the peer sent invalid data, counted by the kind of that data. */
  readonly cut: Readonly<Record<CutReason, number>>;
  /** Connections ended by this side, by reason. */
  readonly ended: Readonly<Record<EndReason, number>>;
  readonly streams: StreamStats;
  /** The time of the clock at which the latest connection that has sent nothing was accepted; absent if there was none. */
  readonly lastKnockMs?: number;
}

/** The sessions of one server. */
export interface ServerSessions {
  /** The address that members dial. */
  readonly address: string;
  /** Term of this server. */
  readonly term: bigint;
  /**
   * Sends a request to a member, connected or not; `body` is copied. `done` is called exactly once, never before this
   * returns: with the answer, `CALL_ABORTED` (forgotten, evicted, closed), `CALL_NO_SESSION` or `CALL_OVERLOADED`.
   */
  call(rid: bigint, command: number, body: Uint8Array, done: Done): Cancel;
  /** Call it when `paceOf` has a new value for a member, whose next heartbeat may be due before the server's own. */
  reviewPace(rid: bigint): void;
  /**
   * Like `call`, but returns a promise.
   *
   * @throws RequestError `ERR_HOLDFAST_REQUEST` with the answer's error; CancelledError when `signal` aborts.
   */
  request(rid: bigint, command: number, body: Uint8Array, signal?: AbortSignal): Promise<Uint8Array>;
  /**
   * Sends a request with a byte stream to a member, like `ClientSession.requestStream` and with the same errors. The server asks the member
   * through its session to dial. The request fails with `_CUT` if the member does not connect within `timing.peerTimeoutMs`.
   */
  requestStream(
    rid: bigint,
    command: number,
    body: Uint8Array,
    options?: StreamRequestOptions,
  ): Promise<ReceivedStream>;
  /** True if the member has a connection. */
  isConnected(rid: bigint): boolean;
  /** Drops a member's session after its farewell; answers already given still go out, its streams end. */
  forget(rid: bigint): void;
  /** Drops a member's session and its streams, and refuses that member from now on. */
  evict(rid: bigint): void;
  /** Stops listening and ends all sessions and streams; calls to members are aborted. Idempotent. */
  close(): Promise<void>;
  /** Counters for tests and metrics. */
  stats(): ServerSessionsStats;
}
